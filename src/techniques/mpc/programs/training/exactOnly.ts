import { AlthingError } from "../../../../../crypto/error.ts";
import type { StageCircuit } from "../../stageCircuit.ts";

/** @throws AlthingError `job.invalid` for a program that has no noise for what it opens */
export function requireExactJob({ isPrivate }: StageCircuit, program: string): void {
	if (isPrivate)
		throw new AlthingError(
			"job.invalid",
			`${program} cannot promise its records privacy. Train by secure sums (technique: federated_learning) for a private model, or run this with privacy.mechanism none.`,
		);
}
