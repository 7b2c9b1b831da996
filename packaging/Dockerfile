# An agent in a container: docker build --file packaging/Dockerfile --tag disgover .
FROM node:24-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm pack --pack-destination /package

FROM node:24-slim
COPY --from=build /package/*.tgz /tmp/
RUN npm install --global /tmp/*.tgz && npm cache clean --force && rm /tmp/*.tgz
RUN install --directory --owner node --group node --mode 0700 /var/lib/disgover
USER node
ENV DISGOVER_DATA_DIR=/var/lib/disgover
VOLUME /var/lib/disgover
# Probes on port 8642: GET /v1/live for liveness, without a token; GET /v1/health for readiness.
# A restart does not help an agent that waits for its cluster, so /v1/health is no liveness probe.
EXPOSE 6742 8642
ENTRYPOINT ["disgover", "agent"]
