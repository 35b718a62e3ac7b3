/** The admin RPC's types, inferred from the node's own schemas. None of the node's code reaches the browser. */

export type { NodeEvent, ProblemDocument } from "../../node/api/call.ts";
export type { SessionView, SignInMethods } from "../../node/rpc/dashboard/dashboard.ts";
export type { MethodName, ParamsOf, ResultOf } from "../../node/rpc/methods/index.ts";
