/** The conditions that an MPC program adds to its job's cohort, which the local trial covers too. */
import type { Specification } from "#src/jobs/specification.ts";
import type { Condition } from "../../queries/spec.ts";

/** Returns none for a job of another technique. */
export function listProgramConditions(spec: Specification): readonly Condition[] {
	const { program } = spec as { readonly program?: { readonly where?: readonly Condition[] } };
	return program?.where ?? [];
}
