/**
 * Logistic regression on the records of all organizations, which stay secret-shared. It gives a penalized classifier with
 * its accuracy on held-out records and, unless the job states a penalty, maximum likelihood estimates from all records.
 */
import { z } from "zod";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type Bits, isAtLeast, nearest } from "../../arithmetic/comparison.ts";
import { indices } from "../../arithmetic/matrices.ts";
import type { Numbers } from "../../arithmetic/numbers.ts";
import type { Program } from "../../program.ts";
import type { Revealed } from "../../revealed.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { diverged } from "../common/resultWarnings.ts";
import { requireExactJob } from "./exactOnly.ts";
import { CLASSIFIER_L2, IRLS_STEPS, logisticKeys, takesIrls, trainingInputs } from "./logisticKeys.ts";
import { COEFFICIENT_BITS, maxFittedScore, type NewtonFit, newtonFit } from "./logisticNewton.ts";
import { joinedRows, labeledRows } from "./logisticRows.ts";
import { logisticTable } from "./logisticTable.ts";
import { DIVERGED, maxScore, trained } from "./logisticTraining.ts";
import { featureNames, hasFullBatches, revealedByTraining, rowsOf, sharedRows } from "./trainingRecords.ts";

const schema = z
	.strictObject({ name: z.literal("logistic_regression"), ...logisticKeys })
	.refine(hasFullBatches, "each batch must have at least 4 rows per organization");
type Choice = z.infer<typeof schema>;

/** The fractional bits of scores whose sign is tested. */
const SCORE_BITS = 8;

export const logisticRegression: Program<Choice> = {
	name: "logistic_regression",
	summary: "odds ratios of an outcome, a classifier for it, and its test accuracy",
	schema,
	field: "p127",
	write: (circuit, choice, description) => {
		requireExactJob(circuit, "logistic_regression");
		const width = featureNames(choice, description).length + 1;
		if (takesIrls(circuit, choice, width, estimatesLikelihood(choice) ? 2 : 1))
			openFits(circuit, choice, width);
		else openApproximate(circuit, choice, description);
	},
	inputs: (choice, records, _, description) => trainingInputs(choice, records, description),
	revealed: (choice) => [
		{
			id: "result",
			what: `a logistic regression model of ${choice.positive.column}, trained on all organizations' records`,
		},
		...(estimatesLikelihood(choice) ? [ESTIMATES] : []),
		...revealedByTraining(choice),
	],
	result: (choice, opened, description) =>
		opened.outputs.isBounded?.[0] === 0n
			? { coefficients: null, ...diverged(DIVERGED) }
			: logisticTable(choice, opened, description),
};

const ESTIMATES: Revealed = {
	id: "estimates",
	what: "the maximum likelihood coefficients from all records, held-out ones included, with their standard errors, and each feature's sum of squared deviations to within a factor of four",
};

function estimatesLikelihood({ l2 = 0 }: Choice): boolean {
	return l2 === 0;
}

function openFits(circuit: StageCircuit, choice: Choice, width: number): void {
	const { l2 = CLASSIFIER_L2, steps = IRLS_STEPS } = choice;
	const perSite = rowsOf(choice);
	const training = labeledRows(circuit, "training", perSite.training, width);
	const testing = perSite.testing === 0 ? undefined : labeledRows(circuit, "testing", perSite.testing, width);
	const classifier = newtonFit(training, l2, steps);
	circuit.output("isConverged", classifier.isConverged.vector);
	circuit.output("coefficients", classifier.coefficients.vector);
	if (testing !== undefined) {
		const { right, records } = tested(testing, classifier.coefficients, maxFittedScore(width));
		circuit.output("right", right.vector);
		circuit.output("tested", records.vector);
	}
	if (!estimatesLikelihood(choice)) return;
	const all = testing === undefined ? training : joinedRows(training, testing);
	openEstimates(circuit, l2 === 0 && all === training ? classifier : newtonFit(all, 0, steps));
}

/** If a fit has not converged, only that fact is opened. */
function openEstimates(
	circuit: StageCircuit,
	{ coefficients, spreads, factors, isConverged }: NewtonFit,
): void {
	const open = (name: string, numbers: Numbers) =>
		circuit.output(
			name,
			nearest(numbers.times(isConverged), COEFFICIENT_BITS).withFraction(COEFFICIENT_BITS).vector,
		);
	const features = coefficients.length - 1;
	circuit.output("hasEstimates", isConverged.vector);
	open("estimates", coefficients);
	open("spreads", spreads.slice(0, features));
	open("factors", factors.slice(0, features));
}

function openApproximate(circuit: StageCircuit, choice: Choice, description: DatasetSchema): void {
	const { coefficients, isBounded } = trained(circuit, choice, description);
	circuit.output("isBounded", isBounded.vector);
	circuit.output("coefficients", nearest(coefficients.times(isBounded), COEFFICIENT_BITS).vector);
	const { testing } = rowsOf(choice);
	if (testing === 0) return;
	const rows = sharedRows(circuit, "testing", testing, coefficients.length, 1);
	const { right, records } = tested(rows, coefficients, maxScore(choice));
	circuit.output("right", right.times(isBounded).vector);
	circuit.output("tested", records.vector);
}

/**
 * Counts the test records and the correctly classified ones, with the features' fractional bits. Rounds: one
 * comparison, plus 2.
 */
function tested(
	{ features, targets }: { readonly features: Numbers; readonly targets: Bits },
	coefficients: Numbers,
	largest: number,
): { readonly right: Numbers; readonly records: Numbers } {
	const [count, width] = [targets.length, coefficients.length];
	const scores = features.matrixTimes(
		coefficients,
		{ rows: count, inner: width, columns: 1 },
		SCORE_BITS,
		largest,
	);
	// The last column is 1 for a record and 0 for padding.
	const exists = features.at(indices(count).map((row) => row * width + width - 1));
	const records = exists.sum();
	// Correct predictions are the true positives plus the true negatives.
	const surplus = isAtLeast(scores, [0n]).matrixTimes(targets.scaled(2n).minus(exists), {
		rows: 1,
		inner: count,
		columns: 1,
	});
	return { right: surplus.plus(records).minus(targets.sum()), records };
}
