/**
 * Job agreement. A member proposes a signed job specification, every member accepts or refuses it, and a
 * quorum certifies the participants.
 *
 * The federation's threshold key provides the randomness beacon that ranks coordinators. Without a key, the
 * beacon is the hash of nonces that members commit to when they accept and reveal once a quorum has accepted.
 * A leader can bias that hash by choosing the participants. See README.md.
 *
 * @example
 * ```ts
 * const agreement = new JobAgreement({ self, proposal, electorate, minimumCohort, ... });
 * perform(agreement.start(now));                       // notifies every member
 * perform(agreement.respond(true, "by policy", now));  // on output { kind: "proposed" }
 * on output { kind: "started", start }: create the TrainingJob
 * ```
 */
export {
	type AcceptanceFacts,
	acceptanceFactsSchema,
	type BudgetLimits,
	fitNamedCategories,
	pickFacts,
} from "./acceptanceFacts.ts";
export { JobAgreement } from "./agreement.ts";
export type { AgreementOutput, JobAgreementOptions } from "./contract.ts";
export {
	type AgreementMessage,
	decodeAgreementMessage,
	encodeAgreementMessage,
	type Hold,
	inOrderOfJoining,
	isCurrentProposal,
	isJobId,
	type JobAbort,
	type JobProposal,
	type JobResponse,
	type JobStart,
	jobIdOf,
	MAX_SPEC_BYTES,
	type Misfit,
	signProposal,
	startBeacon,
	startHash,
	verifyProposal,
} from "./messages.ts";
export { acceptancesNeeded } from "./validity.ts";
export { participantsAmong, proposalAmong } from "./writeAhead.ts";
