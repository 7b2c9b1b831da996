# An agent in a container: docker build --file packaging/Dockerfile --tag disgover .
FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN mkdir /package && npm ci && npm pack --pack-destination /package
RUN npm install --global --prefix /installed /package/*.tgz

FROM node:26-slim
COPY --from=build /installed /usr/local
RUN install --directory --owner 1000 --group 1000 --mode 0700 /var/lib/disgover
# The user `node`. Kubernetes needs a number to see that it is not root.
USER 1000:1000
ENV DISGOVER_DATA_DIR=/var/lib/disgover
VOLUME /var/lib/disgover
# To listen on a network, the agent needs the group's secret: docker run --env DISGOVER_SECRET …
# Probes on port 8642: GET /v1/live for liveness, without a token; GET /v1/health for readiness.
# A restart does not help an agent that waits for its cluster, so /v1/health is no liveness probe.
EXPOSE 6742 8642
ENTRYPOINT ["disgover", "agent"]
