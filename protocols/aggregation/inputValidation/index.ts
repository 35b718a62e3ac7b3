/**
 * Input validation for secure aggregation: checks masked inputs against a public L2 norm bound before the vote on a sum.
 *
 * | check | evidence in each participant's `statement` | verified by |
 * |-|-|-|
 * | norm bound | a zero-knowledge proof that 16 random projections of the input are short | every voter |
 * | norm bound and reputation | those projections in the clear, and one on the last aggregate's direction | every voter |
 * | consistent masks | a commitment to (or the projections of) each mask | every voter; again after unmasking |
 * | consistent input | the projections of the masked input | the coordinator; in total, every member after unmasking |
 *
 * The coordinator ({@link ValidationCoordinator}) sends `screen`, and each participant ({@link InputValidator}) answers
 * with a `statement`. If two statements disagree about a shared mask, `disputed` and `edgeSeeds` identify the liar. The
 * transcript travels with `propose`, and every voter evaluates it independently. See README.md for the security argument.
 */

export { outcomeOf, type RevealedMasks } from "./afterUnmasking.ts";
export { ValidationCoordinator } from "./coordinator.ts";
export { type Evaluation, evaluate } from "./evaluation.ts";
export { recordsOf, type ShownSession } from "./observedSession.ts";
export { CHECK_WORK, InputValidator, STATE_WORK } from "./participant.ts";
export { signsTask, verificationTask } from "./tasks.ts";
export {
	basisOf,
	commitmentOf,
	transcriptFlaw,
	transcriptHash,
	type ValidationScope,
	validationScope,
} from "./transcript.ts";
