/**
 * Reads a column as the outputs of the model that an organization uses today. Its scores may be points, may fall where the
 * risk rises, or may be in another unit. Taken as they are, they would lose unfairly.
 */
import { measureRows, type OtherPredictions } from "../../learning/performance/localMeasures.ts";
import type { ScoredRows as OwnRows } from "../../learning/performance/localRows.ts";
import type { PredictionTask } from "./scorer.ts";

/** The rows that have a score. */
export interface ScoredRows {
	readonly scores: Float64Array;
	readonly labels: Float64Array;
}

interface ReadScores {
	/** One for each test row. */
	readonly outputs: Float64Array;
	readonly onlyRanks: boolean;
	/** Sentences on how the scores were read. */
	readonly notes: string[];
}

/**
 * Reads the scores of a test set. Only the training rows decide how.
 * @param classes the names of two classes, or none for a regression
 */
export function readScores(classes: readonly string[], train: ScoredRows, test: Float64Array): ReadScores {
	return classes.length === 0 ? asValues(train, test) : asRisks(classes, train, test);
}

/** Reads the scores of rows that have no training set. These rows decide the direction, and nothing is fitted to them. */
export function readScoresOfOwnRows(
	predicts: PredictionTask,
	rows: OwnRows,
	scores: Float64Array,
): OtherPredictions & Pick<ReadScores, "notes"> {
	const given = { scores, labels: rows.outcomes };
	if (predicts.task === "classification") {
		const { outputs, ...read } = asRisks(predicts.classes, given, scores);
		return { predictions: [outputs], ...read };
	}
	if (predicts.task === "regression")
		return { predictions: [scores], notes: isWorseThanMean(given) ? [MAY_HAVE_OTHER_UNIT] : [] };

	const ranked = { ...rows, units: undefined, predictions: [], scores };
	const { concordance } = measureRows(ranked, { task: "survival", horizons: [] }).measures;
	const isReversed = (concordance?.value ?? 1) < 0.5;
	return {
		predictions: [],
		scores: isReversed ? scores.map((score) => -score) : scores,
		notes: [
			`The scores are compared by their concordance only. Higher scores are read as ${isReversed ? "a later" : "an earlier"} event.`,
		],
	};
}

export const MAY_HAVE_SEEN =
	"If the model behind the scores was trained on these records, it looks better than it is.";
const MAY_HAVE_OTHER_UNIT =
	"The scores are less accurate than always predicting the label's mean. They were used as given, so check that they are in the same unit as the label.";

function asRisks(classes: readonly string[], train: ScoredRows, test: Float64Array): ReadScores {
	const holdsForAll = (holds: (score: number) => boolean) => train.scores.every(holds) && test.every(holds);
	const isDecision = holdsForAll((score) => score === 0 || score === 1);
	const isProbability = !isDecision && holdsForAll((score) => score >= 0 && score <= 1);
	const isReversed = fallsWithRisk(train, isProbability);
	const high = `"${classes[isReversed ? 0 : 1]}"`;

	let note = `The scores are not probabilities, so only the AUC is compared. Higher scores are taken to indicate ${high}.`;
	if (isProbability)
		note = `The scores lie between 0 and 1, so they are read as probabilities of ${high}. If they only rank the records, compare only the AUC.`;
	else if (isDecision)
		note = `The scores are only 0 and 1, with 1 for ${high}, so only the AUC is compared. The scores behind such decisions would have a higher AUC.`;
	const reverse = (score: number) => (isProbability ? 1 - score : -score);
	return { outputs: isReversed ? test.map(reverse) : test, onlyRanks: !isProbability, notes: [note] };
}

/** Weak probabilities can have an AUC below 0.5 by chance, and reversing them would turn a risk of 5% into 95%. */
function fallsWithRisk({ scores, labels }: ScoredRows, isProbability: boolean): boolean {
	const rows = { predictions: [scores], outcomes: labels };
	const { auc } = measureRows(rows, { task: "classification", thresholds: [] }).measures;
	if (auc === undefined || auc.value >= 0.5) return false;
	if (!isProbability || auc.interval[1] < 0.5) return true;
	// This is positive if the reversed probabilities have the lower Brier score.
	return labels.reduce((sum, label, row) => sum + (1 - 2 * label) * (2 * scores[row]! - 1), 0) > 0;
}

function averageRows({ labels }: ScoredRows, term: (row: number) => number): number {
	return labels.reduce((sum, _, row) => sum + term(row), 0) / labels.length;
}

function isWorseThanMean(rows: ScoredRows): boolean {
	const { scores, labels } = rows;
	const label = averageRows(rows, (row) => labels[row]!);
	const error = averageRows(rows, (row) => (labels[row]! - scores[row]!) ** 2);
	return error > averageRows(rows, (row) => (labels[row]! - label) ** 2);
}

/** Scores that are further from the label than its mean is cannot be in its unit. */
function asValues(train: ScoredRows, test: Float64Array): ReadScores {
	if (!isWorseThanMean(train)) return { outputs: test, onlyRanks: false, notes: [] };

	const { scores, labels } = train;
	const meanOf = (term: (row: number) => number) => averageRows(train, term);
	const [score, label] = [meanOf((row) => scores[row]!), meanOf((row) => labels[row]!)];
	const variance = meanOf((row) => (scores[row]! - score) ** 2);
	const slope =
		variance > 0 ? meanOf((row) => (scores[row]! - score) * (labels[row]! - label)) / variance : 0;
	return {
		outputs: test.map((value) => label + slope * (value - score)),
		onlyRanks: false,
		notes: [
			"As given, the scores are less accurate than always predicting the label's mean. They are therefore converted to the label's unit by a linear regression fitted to the training rows.",
		],
	};
}
