/**
 * Two-party PSI by oblivious transfer, with a stand-in for the bins' functions. Neither party lists a key that the other
 * does not know. Whether a claim reveals its bin shows only between two runs with different honest inputs, which the
 * sweep does not compare; test/src/techniques/psi/transfer.test.ts does.
 */
import { type PsiMessage, type PsiOptions, TransferIntersection } from "#protocols/psi/index.ts";
import { psiMessageSchema } from "#protocols/psi/messages.ts";
import { parties } from "../../protocols/psi/pairSimulation.ts";
import { TransferParty } from "../../protocols/psi/transferParty.ts";
import type { Scenario, Target } from "../harness/target.ts";
import { PAIR_DISCLOSURE, pairRun, stepOfPair } from "./psi/pairRun.ts";

function scenario(name: string, options: Partial<PsiOptions>): Scenario<PsiMessage> {
	return {
		name,
		coalitions: [[0], [1]],
		guarantees: "safety",
		start: ([cheater = 0]) =>
			pairRun(
				{
					machine: (all) => new TransferIntersection(all),
					party: (keys) => new TransferParty(keys),
					options,
					hasNoFalseMembers: true,
				},
				cheater,
			),
	};
}

export const target: Target<PsiMessage> = {
	machines: ["psi/pairSession.ts"],
	schemas: [psiMessageSchema],
	stepOf: stepOfPair,
	disclosure: PAIR_DISCLOSURE,
	deadlineMs: 5000,
	sampledRuns: 50,
	scenarios: [scenario("both-learn", {}), scenario("one-recipient", { recipients: [parties[1]] })],
};
