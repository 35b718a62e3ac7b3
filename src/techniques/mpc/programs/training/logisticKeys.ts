/** The job file keys, solver choice and inputs of the programs that train a logistic regression. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import { columnName } from "#src/techniques/queries/spec.ts";
import { MAX_PARTIES_WITH_INTEGERS } from "../../circuit.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { guardBits } from "./lengthChecks.ts";
import { FINE_BITS, fineInputs } from "./logisticRows.ts";
import { featureNames, localRows, rowsOf, trainingKeys } from "./trainingRecords.ts";

/** The classifier's default penalty, which is also the smallest that the approximate solvers support. */
export const CLASSIFIER_L2 = 0.001;
/** Enough steps for an outcome that occurs in one record out of a thousand. */
export const IRLS_STEPS = 12;
export const APPROXIMATE_STEPS = 10;
/**
 * The maximum number of vector elements for which `irls` is the default. Its largest message then fits the
 * default limit of 128 MiB.
 */
const MAX_IRLS_ELEMENTS = 15e6;
/** A product between two parties takes about this many times the work of one among three. */
const TWO_PARTY_COST = 5.5;

export const logisticKeys = {
	positive: z
		.strictObject({
			column: columnName,
			equals: z
				.union([z.string().min(1).max(200), z.number()])
				.describe("value that marks the positive class"),
		})
		.describe("condition that defines the positive class"),
	...trainingKeys,
	steps: z
		.int()
		.min(1)
		.max(200)
		.optional()
		.describe(
			`number of training steps; by default ${IRLS_STEPS} for irls and ${APPROXIMATE_STEPS} for the other solvers`,
		),
	batches: z
		.int()
		.min(1)
		.max(1000)
		.default(1)
		.describe(
			"number of batches; each step uses the next one. With fewer steps than batches, the last batches are never used",
		),
	solver: z
		.enum(["irls", "newton", "descent"])
		.optional()
		.describe(
			"irls: Newton's method with a sigmoid accurate to 1e-6, suitable for inference; it has converged if the last step moved no log-odds by more than 1/16. newton: approximate, with a fixed Hessian. descent: approximate, with the fewest messages. The default is irls, or newton for large jobs and if batches, rate or sigmoid: narrow is set. Forcing irls on a large job may need higher policy.maximumMemoryMiB and network.limits.maximumPayloadMiB at every node",
		),
	rate: z
		.number()
		.min(0.001)
		.max(8)
		.optional()
		.describe(
			"learning rate; by default 1 for newton, and for descent 4 divided by the number of coefficients, which is stable for any data",
		),
	l2: z
		.number()
		.min(0)
		.max(1)
		.optional()
		.describe(
			`L2 penalty: the loss is the mean log loss plus l2/2 times the squared norm of the scaled coefficients and intercept. By default ${CLASSIFIER_L2} for the classifier, and none for the odds ratios. l2: 0 with heldOut: 0 fits one model and halves the cost. scoring needs l2: 0 for maximum likelihood probabilities. With approximate solvers, padding rows strengthen the penalty`,
		),
	sigmoid: z
		.enum(["wide", "narrow"])
		.default("wide")
		.describe(
			"sigmoid of the approximate solvers. wide is accurate to 0.011. narrow needs a third of the messages and works best with l2: 0.01, but diverges on well-separated classes, and no model is then revealed",
		),
};

const logisticSchema = z.strictObject(logisticKeys);
export type LogisticChoice = z.infer<typeof logisticSchema>;

/**
 * Whether a job uses `irls`. It does if it requests or needs that solver, or if it leaves the choice open and
 * can afford it. This depends only on public sizes.
 * @param fits the number of models that the program would fit
 * @throws AlthingError `job.invalid` for keys that the solver does not support
 */
export function takesIrls(
	circuit: StageCircuit,
	choice: LogisticChoice,
	width: number,
	fits: number,
): boolean {
	const { solver, batches, rate, sigmoid, l2 = CLASSIFIER_L2, steps = IRLS_STEPS } = choice;
	const asksApproximate =
		(solver !== undefined && solver !== "irls") || batches > 1 || rate !== undefined || sigmoid === "narrow";
	const needsIrls = solver === "irls" || l2 < CLASSIFIER_L2;
	if (asksApproximate && needsIrls)
		throw new AlthingError(
			"job.invalid",
			`program.solver irls, which an l2 below ${CLASSIFIER_L2} requires, cannot be combined with another solver, batches, rate or sigmoid: narrow. Leave these keys out.`,
		);
	if (asksApproximate || needsIrls) return needsIrls;
	const { parties, contributors } = circuit;
	if (parties > MAX_PARTIES_WITH_INTEGERS) return false;
	const perRow = 75 + 2 * width + (parties === 2 ? width ** 2 / 4 : 0);
	const perStep = rowsOf(choice).all * contributors * perRow + 100 * width * (width + 40);
	// Fewer steps do not make room for more rows, since sharing and standardizing them costs the same.
	const elements = fits * Math.max(steps, IRLS_STEPS) * perStep;
	return elements * (parties === 2 ? TWO_PARTY_COST : 2 ** guardBits(parties)) <= MAX_IRLS_ELEMENTS;
}

/** Returns an organization's inputs in the forms of all solvers. The circuit selects the ones it needs. */
export function trainingInputs(
	choice: LogisticChoice,
	records: QueryRecords,
	description: DatasetSchema,
): Readonly<Record<string, Float64Array>> {
	const isPositive = rowFilter(records, [choice.positive]);
	const targets = (row: number, into: Float64Array) => {
		into[0] = isPositive(row) ? 1 : 0;
	};
	const hasTarget = rowFilter(records, [], [choice.positive.column]);
	const width = featureNames(choice, description).length + 1;
	const { training, testing } = localRows(records, choice, description, 1, targets, hasTarget, FINE_BITS);
	return {
		...localRows(records, choice, description, 1, targets, hasTarget),
		...fineInputs("training", training, width),
		...fineInputs("testing", testing, width),
	};
}

export const APPROXIMATE: AnswerWarning = {
	code: "fit.approximate",
	message:
		"This model comes from an approximate solver: its probabilities are off by 0.01 or more, it is penalized, and its convergence was not checked. It can classify, but its coefficients and small probabilities are not fit for inference. Set program.solver: irls, which takes more time and memory.",
};

export const NOT_CONVERGED: AnswerWarning = {
	code: "fit.not_converged",
	message:
		"The model has not converged. Raise program.steps, or program.l2 if the features separate the outcomes.",
};

export function penalized(l2: number): AnswerWarning {
	return {
		code: "fit.penalized",
		message: `The penalty l2 of ${l2} shrinks the model toward zero, most of all for rare outcomes and correlated features. Set program.l2: 0 for maximum likelihood.`,
	};
}
