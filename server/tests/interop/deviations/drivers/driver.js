// The driver for the npm package that the argument names. ../libraries.py describes the protocol.

const library = require(process.argv[2]);

// Each function calls done with an error code or null, and a value.
const verbs = {
  zookeeper: {
    connect(address, timeout, done) {
      const zk = new library({ connect: address, timeout, debug_level: library.constants.ZOO_LOG_LEVEL_ERROR });
      zk.once("connect", () => done(null));
      zk.init({});
      return zk;
    },
    get: (zk, path, size, done) => submitted(done, zk.a_get(path, false, (code, text, stat, data) => done(named(code, text), data))),
    watch(zk, path, size, done) {
      const onEvent = (type) => type === library.constants.ZOO_CHANGED_EVENT && done(null);
      submitted(done, zk.aw_get(path, onEvent, (code) => submitted(done, code)));
    },
    set: (zk, path, size, done) => submitted(done, zk.a_set(path, Buffer.alloc(size), -1, (code, text) => done(named(code, text)))),
    auth: (zk, secret, size, done) => submitted(done, zk.add_auth("digest", secret, (code, text) => done(named(code, text)))),
  },
  "node-zookeeper-client": {
    connect(address, sessionTimeout, done) {
      const zk = library.createClient(address, { sessionTimeout });
      zk.once("connected", () => done(null));
      zk.connect();
      return zk;
    },
    get: (zk, path, size, done) => zk.getData(path, (error, data) => done(error?.code, data)),
    watch: (zk, path, size, done) => zk.getData(path, () => done(null), (error) => submitted(done, error?.code)),
    set: (zk, path, size, done) => zk.setData(path, Buffer.alloc(size), (error) => done(error?.code)),
    multi: (zk, path, size, done) => zk.transaction().setData(path, Buffer.alloc(size)).commit((error) => done(error?.code)),
    auth(zk, secret, size, done) {
      zk.addAuthInfo("digest", Buffer.from(secret));
      done(null);
    },
  },
}[process.argv[2]];

function named(code, text) {
  return text === "unknown error" ? "unknown" : code;
}

// The C client does not call back if it rejects a request itself.
function submitted(done, code) {
  if (code) done(code);
}

const sessions = new Map();
const input = require("node:readline").createInterface({ input: process.stdin });
input.on("close", () => process.exit(0));
input.on("line", (line) => {
  const [key, verb, name, argument, number] = line.split(" ");
  const done = (error, value) => console.log(error ? `${key} error ${error}` : `${key} ok ${value ?? ""}`);
  if (verb === "connect") sessions.set(name, verbs.connect(argument, Number(number), done));
  else verbs[verb](sessions.get(name), argument, Number(number), done);
});
