/**
 * Decentralized training by gossip averaging, without a coordinator or secure aggregation.
 *
 * Each node keeps its own model. In every round it trains, releases the result to its neighbors and averages
 * with theirs, so models converge over a sparse expander graph. A node releases one model per round, which it
 * charges, persists and signs before sending.
 *
 * @example
 * ```ts
 * const job = new GossipJob({ self, federationId, jobId, configHash, neighbours, rounds, ... });
 * perform(job.start(now));
 * perform(job.receive(from, decodeGossipMessage(bytes), now, blob));
 * output { kind: "round", state } has this node's model; { kind: "done" } ends the job
 * ```
 */
export type {
	GossipJobOptions,
	GossipOutput,
	GossipTask,
	GossipTaskResult,
} from "./contract.ts";
export { GossipJob } from "./job.ts";
export { decodeGossipMessage, encodeGossipMessage, type GossipMessage } from "./messages.ts";
export { bytesNeeded, roundsReleased } from "./writeAhead.ts";
