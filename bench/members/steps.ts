/** The measured steps of a federation's life, by name. */
import { agreeing } from "./agreeing.ts";
import { joining } from "./joining.ts";
import type { Scenario } from "./scenario.ts";
import { summing } from "./summing.ts";

export const STEPS = ["join", "agree", "sum"] as const;
export type Step = (typeof STEPS)[number];

/** @param alone the only member that will be created, if just one is */
export function scenarioOf(step: Step, size: number, alone?: number): Scenario {
	if (step === "join") return joining(size, alone !== size - 1);
	if (step === "agree") return agreeing(size);
	return summing(size);
}
