/**
 * Reads a column as the outputs of the model that an organization uses today. Its scores may be points, may fall where the
 * risk rises, or may be in another unit. Taken as they are, they would lose unfairly. Only the training rows decide how
 * they are read.
 */
import { pairedMeasures } from "./paired.ts";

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

/** @param classes the names of two classes, or none for a regression */
export function readScores(classes: readonly string[], train: ScoredRows, test: Float64Array): ReadScores {
	return classes.length === 0 ? asValues(train, test) : asRisks(classes, train, test);
}

function asRisks(classes: readonly string[], { scores, labels }: ScoredRows, test: Float64Array): ReadScores {
	const given = { classes: 2, labels, outputs: scores };
	const isReversed = (pairedMeasures(given, given, { onlyRanks: true }).auc?.model ?? 1) < 0.5;
	const high = `"${classes[isReversed ? 0 : 1]}"`;
	const all = [...scores, ...test];
	const isDecision = all.every((score) => score === 0 || score === 1);
	const isProbability = !isDecision && all.every((score) => score >= 0 && score <= 1);

	const note = isProbability
		? `The scores lie between 0 and 1, so they are read as probabilities of ${high}. If they only rank, ignore the log loss.`
		: isDecision
			? `The scores are only 0 and 1, with 1 for ${high}, so they have no log loss. The scores behind such decisions would have a higher AUC.`
			: `The scores are no probabilities, so they have no log loss. Higher ones are read as ${high}.`;
	const outputs = isReversed ? test.map((score) => (isProbability ? 1 - score : -score)) : test;
	return { outputs, onlyRanks: !isProbability, notes: [note] };
}

/** Scores that are further from the label than its mean is cannot be in its unit. */
function asValues({ scores, labels }: ScoredRows, test: Float64Array): ReadScores {
	const meanOf = (term: (row: number) => number) =>
		labels.reduce((sum, _, row) => sum + term(row), 0) / labels.length;
	const [score, label] = [meanOf((row) => scores[row]!), meanOf((row) => labels[row]!)];
	const error = meanOf((row) => (labels[row]! - scores[row]!) ** 2);
	if (!(error > meanOf((row) => (labels[row]! - label) ** 2)))
		return { outputs: test, onlyRanks: false, notes: [] };

	const variance = meanOf((row) => (scores[row]! - score) ** 2);
	const slope =
		variance > 0 ? meanOf((row) => (scores[row]! - score) * (labels[row]! - label)) / variance : 0;
	return {
		outputs: test.map((value) => label + slope * (value - score)),
		onlyRanks: false,
		notes: [
			"As they are, the scores predict worse than the mean label. They are converted to its unit by a straight line, fitted to the training rows.",
		],
	};
}
