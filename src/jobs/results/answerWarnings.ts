/**
 * Warnings in a job's answer: the reasons why its numbers may be wrong or unfit for their usual purpose. The CLI, the
 * dashboard and the Python and R clients show them before the numbers.
 *
 * A warning may depend only on what the job reveals anyway: with differential privacy, on noised values alone.
 */

export interface AnswerWarning {
	/** Stable, as `area.reason`, for programs. */
	readonly code: string;
	/** One or two sentences that say what is wrong and what to do. */
	readonly message: string;
}

/** The `warnings` field to spread into an answer. An answer without warnings has no such field. */
export function warningsField(candidates: readonly (AnswerWarning | false | undefined)[]): {
	readonly warnings?: readonly AnswerWarning[];
} {
	const warnings = candidates.filter((one) => one !== undefined && one !== false);
	return warnings.length === 0 ? {} : { warnings };
}

/** The warnings of any job's answer. */
export function warningsIn(answer: object | undefined): readonly AnswerWarning[] {
	const { warnings } = (answer ?? {}) as { readonly warnings?: unknown };
	if (!Array.isArray(warnings)) return [];
	return warnings.filter((one) => typeof one?.code === "string" && typeof one.message === "string");
}

/** An answer with further warnings after its own. */
export function withWarnings<Answer extends object>(
	answer: Answer,
	candidates: Parameters<typeof warningsField>[0],
): Answer {
	return { ...answer, ...warningsField([...warningsIn(answer), ...candidates]) };
}

/** An answer without its warnings, for tables. */
export function withoutWarnings<Answer extends object>(answer: Answer): Omit<Answer, "warnings"> {
	const { warnings: _, ...rest } = answer as Answer & { readonly warnings?: unknown };
	return rest;
}
