/**
 * BFT consensus on one value per slot. It tolerates up to f Byzantine members, including the leader, and
 * lost, delayed or replayed messages. docs/reference/protocol/consensus.md has the rules.
 *
 * ```ts
 * const decision = new Decision({
 * 	self, electorate,
 * 	slot: { scope: federationId, subject: "charter", instance: "7" },
 * 	leaderOf: (iteration) => ranking[iteration % ranking.length],
 * 	isAcceptable: (value) => isSound(contents.get(toHex(value))),
 * 	offer: () => proposalHash,
 * });
 * decision.receive(from, message, out); // out.persist() must be durable before out.send()
 * pace.tick(decision, out, nowMs);
 * decision.value; // final once it is set
 * ```
 */
export {
	ballotBytes,
	isVotedFor,
	type QuorumCertificate,
	quorumCertificateSchema,
} from "./ballots.ts";
export {
	Decision,
	type DecisionSink,
	type DecisionState,
	type Kept,
	restoredState,
} from "./decision.ts";
export {
	type Electorate,
	MAX_ELECTORATE,
	type QuorumRule,
	quorum,
	quorumOfAll,
} from "./electorate.ts";
export { type DecisionMessage, decisionMessageSchema } from "./messages.ts";
export { Pace, type PaceOptions } from "./pace.ts";
export {
	type Certificate,
	certificateOf,
	certificateSchema,
	isCertified,
	keptSchema,
	keyOf,
	type SignedStatement,
	type Slot,
	type Statement,
	signedStatementSchema,
	signersOf,
	signStatement,
} from "./statements.ts";
