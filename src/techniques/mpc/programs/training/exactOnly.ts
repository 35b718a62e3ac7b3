/** The refusal of differential privacy by programs that have no noised form. */
import { AlthingError } from "#crypto/error.ts";
import type { StageCircuit } from "../../stageCircuit.ts";

/** @throws AlthingError `job.invalid` if the job requests differential privacy */
export function requireExactJob({ isPrivate }: StageCircuit, program: string): void {
	if (isPrivate)
		throw new AlthingError(
			"job.invalid",
			`${program} does not support differential privacy. Use technique federated_learning for a differentially private model, or set privacy.mechanism: none.`,
		);
}
