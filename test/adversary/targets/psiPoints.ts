/** Two-party PSI on a curve. Only in ristretto255 is a changed message unable to add a false key to the result. */
import type { PsiMessage, PsiOptions } from "#protocols/psi/index.ts";
import { psiMessageSchema } from "#protocols/psi/messages.ts";
import { parties } from "../../protocols/psi/pairSimulation.ts";
import type { Scenario, Target } from "../harness/target.ts";
import { PAIR_DISCLOSURE, pairRun, stepOfPair } from "./psi/pairRun.ts";

function scenario(name: string, options: Partial<PsiOptions>, cheaters: number[]): Scenario<PsiMessage> {
	return {
		name,
		coalitions: cheaters.map((cheater) => [cheater]),
		guarantees: "safety",
		start: ([cheater = 0]) => pairRun(options, cheater),
	};
}

export const target: Target<PsiMessage> = {
	machines: ["psi/pairSession.ts"],
	schemas: [psiMessageSchema],
	stepOf: stepOfPair,
	disclosure: PAIR_DISCLOSURE,
	deadlineMs: 5000,
	sampledRuns: 100,
	scenarios: [
		scenario("x25519", {}, [1]),
		scenario("one-recipient", { recipients: [parties[0]] }, [0, 1]),
		scenario("count", { countsOnly: true }, [0]),
		scenario("ristretto255", { commits: true, answersOnce: true }, [1]),
	],
};
