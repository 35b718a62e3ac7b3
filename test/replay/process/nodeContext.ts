/** Identifies the node that the running code belongs to, since all nodes of an audit share one thread. */
import { AsyncLocalStorage } from "node:async_hooks";

/** The index of the node; undefined in the audit's own code. */
export const nodeContext = new AsyncLocalStorage<number>();

/** True while that node rehearses work on blank records in order to time it. */
export const rehearsalContext = new AsyncLocalStorage<true>();
