// Loads the installed `k-bucket`. The build copies this file into `dist/fallback`, beside `k-bucket.js`.
let KBucket;
try {
  KBucket = require('k-bucket');
} catch (error) {
  // Errors of Node.js, such as that of a missing package, have a code.
  if (error.code !== undefined) throw error;
  // This is an application's ES module bundle, in which `k-bucket` cannot require Node's own modules.
  KBucket = require('./k-bucket.js').default;
}
// Jest would take an assignment straight from `require` for a re-export, and parse the copy as CommonJS.
module.exports = KBucket;
