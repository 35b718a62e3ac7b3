/** Warnings that several programs share. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";

/**
 * Returns a warning about some columns, or false if there are none.
 * @param message receives their names
 */
export function aboutColumns(
	code: string,
	columns: readonly string[],
	message: (names: string) => string,
): AnswerWarning | false {
	return columns.length > 0 && { code, message: message(columns.join(", ")) };
}

export function constantColumns(columns: readonly string[]): AnswerWarning | false {
	return aboutColumns(
		"mpc.constant_column",
		columns,
		(names) =>
			`No variation was found in ${names}: the values are constant, lie outside the bounds, or vary too little for bounds so wide. Check the bounds, or leave these columns out.`,
	);
}

export function wideBounds(columns: readonly string[]): AnswerWarning | false {
	return aboutColumns(
		"mpc.wide_bounds",
		columns,
		(names) =>
			`The values of ${names} vary so little within their bounds that rounding may distort the result. Narrow the bounds.`,
	);
}

export function collinearColumns(columns: readonly string[]): AnswerWarning | false {
	return aboutColumns(
		"fit.collinear",
		columns,
		(names) =>
			`These features are collinear, or nearly so: ${names}. Their individual coefficients and standard errors are not reliable. Leave out redundant features, such as one category of each categorical column.`,
	);
}

/** For a result that is dominated by the noise of differential privacy. @param what a plural noun phrase */
export function tooMuchNoise(what: string): AnswerWarning {
	return {
		code: "privacy.noise_dominates",
		message: `The noise is large against the variation in the records, so ${what} and their standard errors are not reliable. Narrow the bounds, use fewer columns, or raise epsilon.`,
	};
}

/** For stored results of correlations and regressions that were computed from rounded values. */
export const COARSE_VALUES: AnswerWarning = {
	code: "mpc.earlier_version",
	message:
		"An earlier version computed this result from values rounded to 1/2048 of their bounds. If the bounds are much wider than the data, submit the job again.",
};

/**
 * Returns the result fields that replace a model whose training diverged.
 * @param because explains what to change
 */
export function diverged(because: string): {
	readonly because: string;
	readonly warnings: readonly AnswerWarning[];
} {
	return { because, warnings: [{ code: "fit.diverged", message: `There is no model, because ${because}.` }] };
}
