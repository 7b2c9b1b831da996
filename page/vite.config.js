// Builds the page of the agent. Everything is a file of its own, for the Content-Security-Policy allows
// nothing else.
export default {
  base: './',
  resolve: { conditions: ['browser', 'disgover-source', 'module'] },
  build: {
    target: 'es2022',
    assetsInlineLimit: 0,
    modulePreload: false,
    license: { fileName: 'NOTICES.txt' },
    reportCompressedSize: false,
  },
};
