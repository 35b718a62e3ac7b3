/** The result of an encrypted regression: coefficients, test metrics and warnings. */
import { type AnswerWarning, warningsField } from "#src/jobs/results/answerWarnings.ts";
import { VECTOR_SCALE } from "./gradient.ts";
import { averagedSteps } from "./leastSquares.ts";
import { type Part, read } from "./messages.ts";
import {
	decayOf,
	type EncryptedJob,
	heldOutRecords,
	isLeastSquares,
	MINIMUM_HELD_OUT,
} from "./specification.ts";

/**
 * A fit has converged if each organization's own Newton step is below this many standard errors. The coefficients are
 * then within about this / sqrt(1 - r) standard errors, where r is the largest canonical correlation between the two
 * organizations' columns: half a standard error at r = 0.998.
 */
const CONVERGED_BELOW = 0.02;
/** The minimum number of passes over the records during the averaged steps. */
const AVERAGED_PASSES = 2;
/** Residuals must span this many steps of their fixed-point grid. */
const MIN_ERROR = 16 / VECTOR_SCALE;

/** @param learned the result of `EncryptedParty.open` in the last stage */
export function resultOf(spec: EncryptedJob, learned: Uint8Array): object {
	const parts = read("result", learned).parts.map((part) => read("part", part));
	const [submitter, other] = parts as [Part, Part];
	const weights = weightsOf(spec, submitter, other);
	const isUnset = ({ column, organization }: Weight) =>
		(organization === "submitter" ? submitter : other).unsetIndicators?.includes(column);
	const aliased = weights
		.filter((one) => one.coefficient === null && !isUnset(one))
		.map(({ column }) => column);
	return {
		...warningsField([
			isLeastSquares(spec) ? notConverged(spec, submitter, other) : UNCHECKED,
			spec.model.kind === "logistic_regression" && APPROXIMATED,
			lowResolution(spec, submitter),
			unusedRecords(spec, submitter),
			decayOf(spec) > 0 && shrunk(decayOf(spec)),
			aliased.length > 0 && withoutCoefficient(aliased),
			heldByBoth(weights),
		]),
		...(submitter.trainedRecords === undefined ? {} : { trainedRecords: submitter.trainedRecords }),
		...qualityOf(spec, submitter),
		encryptedSeconds: submitter.encryptedMs / 1000,
		plainSeconds: submitter.plainMs / 1000,
		sentMegabytes: (submitter.sentBytes + other.sentBytes) / 1e6,
		scale: scaleOf(spec, submitter),
		weights,
	};
}

function qualityOf(spec: EncryptedJob, { evaluation, labelScale }: Part): object {
	const measure = spec.model.kind === "logistic_regression" ? "accuracy" : "rootMeanSquaredError";
	const measured = {
		heldOutRecords: evaluation?.heldOutRecords ?? heldOutRecords(spec),
		[measure]: evaluation?.together ?? null,
		[`${measure}OfSubmittersColumns`]: evaluation?.alone ?? null,
	};
	if (evaluation === undefined) return { ...measured, fewerRecordsThan: MINIMUM_HELD_OUT };
	if (labelScale === undefined) return measured;
	return { ...measured, rootMeanSquaredErrorInLabelUnits: evaluation.together * labelScale.slope };
}

function scaleOf({ model }: EncryptedJob, { slopes }: Part): string {
	const isLinear = model.kind === "linear_regression";
	const scaled = isLinear
		? "Weights and rootMeanSquaredError are for the columns and the label as their schemas scale them."
		: "Weights are for the columns as their schemas scale them.";
	if (slopes === undefined) return scaled;
	return `A coefficient is the change of the ${isLinear ? "label" : "score"} per unit of its column, with values clamped to the schema's bounds. ${scaled}`;
}

interface Weight {
	readonly column: string;
	readonly organization: "submitter" | "other";
	readonly weight: number;
	/**
	 * Null for a column without a coefficient. Absent in jobs from versions that did not record the columns'
	 * units.
	 */
	readonly coefficient?: number | null;
}

/** The submitter's last column is the constant. In least squares the other's last one is too, and both are added up. */
function weightsOf(spec: EncryptedJob, submitter: Part, other: Part): Weight[] {
	const { slope, offset } = submitter.labelScale ?? { slope: 1, offset: 0 };
	const listed = ({ names, weights, slopes }: Part, organization: Weight["organization"]) =>
		names.map((column, j): Weight => {
			const weight = weights[j]!;
			const coefficient = slopes && (weight === 0 ? null : slope * weight * slopes[j]!);
			return { column, organization, weight, ...(coefficient === undefined ? {} : { coefficient }) };
		});
	const [own, others] = [listed(submitter, "submitter"), listed(other, "other")];
	const constant = own.pop()!;
	const weight = constant.weight + (isLeastSquares(spec) ? others.pop()!.weight : 0);
	const intercept = offset + slope * (scoreAtZero(submitter) + scoreAtZero(other));
	return [...own, { ...constant, weight, ...(submitter.slopes && { coefficient: intercept }) }, ...others];
}

/** A part's score for a record whose columns are all 0 in their own units. */
function scoreAtZero({ weights, offsets }: Part): number {
	return weights.reduce((sum, weight, j) => sum + weight * (offsets?.[j] ?? 0), 0);
}

function notConverged({ training }: EncryptedJob, submitter: Part, other: Part): AnswerWarning | false {
	const { evaluation, trainedRecords = 0 } = submitter;
	const standardError = (evaluation?.together ?? 0) / Math.sqrt(trainedRecords);
	const hasSettled = ({ decrement = Number.POSITIVE_INFINITY, wasClipped }: Part) =>
		!wasClipped && decrement < CONVERGED_BELOW * standardError;
	const passes = (averagedSteps(training.steps) * training.batch) / trainedRecords;
	if (passes >= AVERAGED_PASSES && hasSettled(submitter) && hasSettled(other)) return false;
	const steps = Math.ceil(training.steps * Math.max(4, AVERAGED_PASSES / passes));
	const advice =
		evaluation === undefined
			? `The check needs ${MINIMUM_HELD_OUT} held-out records: raise evaluation.heldOut.`
			: `Raise training.steps to ${Math.min(steps, 10_000)}, or drop a column that nearly duplicates one of the other organization.`;
	return {
		code: "fit.not_converged",
		message: `The fit has not been shown to converge: the coefficients may be far from those of least squares. ${advice}`,
	};
}

const UNCHECKED: AnswerWarning = {
	code: "fit.not_converged",
	message:
		"The weights are the last step of gradient descent at a fixed learning rate, which does not converge: use them to predict, not as estimates. A linear_regression without training.learningRate converges and checks it.",
};

const APPROXIMATED: AnswerWarning = {
	code: "fit.approximate",
	message:
		"Under homomorphic encryption a cubic polynomial replaces the sigmoid, so the coefficients are not log odds ratios. For those, use logistic_regression of technique secure_mpc.",
};

function lowResolution({ model }: EncryptedJob, { evaluation }: Part): AnswerWarning | false {
	return (
		model.kind === "linear_regression" &&
		evaluation !== undefined &&
		evaluation.together < MIN_ERROR && {
			code: "fit.low_resolution",
			message:
				"The residuals are so small against the label's bounds that rounding may distort the coefficients. Narrow the label's bounds in the schema.",
		}
	);
}

function unusedRecords({ training }: EncryptedJob, { trainedRecords = 0 }: Part): AnswerWarning | false {
	const used = training.steps * training.batch;
	return (
		used < trainedRecords && {
			code: "fit.unused_records",
			message: `The steps used only ${used} of the ${trainedRecords} training records. Raise training.steps or training.batch.`,
		}
	);
}

function shrunk(decay: number): AnswerWarning {
	return {
		code: "fit.penalized",
		message: `The penalty training.decay (${decay}) shrinks the coefficients, most of all those of correlated columns. Set it to 0 for none.`,
	};
}

function withoutCoefficient(columns: readonly string[]): AnswerWarning {
	return {
		code: "fit.collinear",
		message: `No coefficient for ${columns.join(", ")}: each is constant, follows from earlier columns, or varies too little within its bounds. A category's coefficients are relative to its last value that occurs.`,
	};
}

/** The convergence check cannot see a column that both organizations hold, but its name gives it away. */
function heldByBoth(weights: readonly Weight[]): AnswerWarning | false {
	const namesAt = (side: Weight["organization"]) =>
		new Set(weights.filter(({ organization }) => organization === side).map(({ column }) => column));
	const [own, others] = [namesAt("submitter"), namesAt("other")];
	const shared = [...others].filter((name) => own.has(name));
	return (
		shared.length > 0 && {
			code: "fit.collinear",
			message: `Both organizations have ${shared.join(", ")}. If the values are the same, each coefficient is an arbitrary part of the effect: leave the column out of one schema.`,
		}
	);
}
