// For `node --require`: the process finds no binary of libsql, as after `npm install --omit=optional`.
const Module = require('node:module');

const { require: load } = Module.prototype;
Module.prototype.require = function (name) {
  return load.call(this, name.startsWith('@libsql/') ? `${name}-hidden` : name);
};
