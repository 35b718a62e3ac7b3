/** Scores of predictions, computed without the product's code. */

function mean(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** For outcomes of 0 or 1, this is the Brier score. */
export function meanSquaredError(outcomes: readonly number[], predicted: readonly number[]): number {
	return mean(outcomes.map((outcome, row) => (outcome - predicted[row]!) ** 2));
}

export function rSquared(outcomes: readonly number[], predicted: readonly number[]): number {
	const constant = new Array<number>(outcomes.length).fill(mean(outcomes));
	return 1 - meanSquaredError(outcomes, predicted) / meanSquaredError(outcomes, constant);
}

/** The chance that a record with outcome 1 has a higher risk than one with outcome 0. */
export function auc(outcomes: readonly number[], risks: readonly number[]): number {
	const cases = risks.filter((_, row) => outcomes[row] === 1);
	const controls = risks.filter((_, row) => outcomes[row] === 0);
	return mean(cases.map((risk) => mean(controls.map((other) => (1 + Math.sign(risk - other)) / 2))));
}
