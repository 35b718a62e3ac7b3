/** For programs that run a node, or talk to one: `import { startDaemon, createRpcClient } from "althing"`. */
export { AlthingError } from "../crypto/error.ts";
export type * from "./api/services.ts";
export { type DaemonOptions, startDaemon } from "./daemon/daemon.ts";
export { createRpcClient, type Endpoint, type RpcClient } from "./rpc/client.ts";
export { VERSION } from "./version.ts";
