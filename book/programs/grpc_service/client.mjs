// Sends one Put, without retries, and prints what is known about its outcome:
//     node client.mjs HOST:PORT KEY VALUE VERSION
import grpc from "@grpc/grpc-js";
import loader from "@grpc/proto-loader";

const DEFINITE = [ // see kv.proto
  "NOT_FOUND", "FAILED_PRECONDITION", "INVALID_ARGUMENT", "ALREADY_EXISTS", "ABORTED",
];
const AMBIGUOUS = ["RESOURCE_EXHAUSTED", "UNIMPLEMENTED"]; // gRPC also generates these

function isDefinite(error) {
  const name = grpc.status[error.code];
  const fromStore = error.metadata.get("error-code").length > 0;
  return DEFINITE.includes(name) || (fromStore && AMBIGUOUS.includes(name));
}

const { kv } = grpc.loadPackageDefinition(loader.loadSync("kv.proto"));
const [address, key, value, version] = process.argv.slice(2);
const options = { "grpc.enable_retries": 0, "grpc.enable_http_proxy": 0 }; // no retries or proxy
const store = new kv.KV(address, grpc.credentials.createInsecure(), options);
const deadline = Date.now() + 1000; // ms

store.put({ key, value, version }, { deadline }, (error) => {
  if (!error) console.log("applied");
  else if (isDefinite(error)) console.log("not applied:", error.details);
  else console.log("may have been applied:", error.details);
  store.close();
});
