/** Display names and number formatting for sweep reports. */
import type { OverSeeds } from "../../learning/measures/seeds.ts";
import type { Parameter } from "../sweeps/setting.ts";
import { parametersOf, type Space } from "../sweeps/space.ts";
import type { Measure } from "../sweeps/sweep.ts";
import type { Conditions } from "./report.ts";

export const NAMES: Readonly<Record<Parameter | Measure, string>> = {
	epsilon: "epsilon",
	noiseMultiplier: "noise",
	clippingNorm: "clipping",
	samplingRate: "sampling rate",
	rounds: "rounds",
	learningRate: "learning rate",
	accuracy: "accuracy",
	auc: "AUC",
	f1: "F1",
	calibrationError: "calibration error",
	r2: "R²",
	meanAbsoluteError: "mean error",
	rootMeanSquaredError: "RMSE",
	groupGap: "group gap",
	groupAucGap: "group AUC gap",
	aucLost: "AUC lost",
	logLossAdded: "log loss added",
	r2Lost: "R² lost",
	accuracyLost: "accuracy lost",
	disagreement: "disagreement",
	outputDistance: "output distance",
};

/** Formats a mean with half its 95 % interval, as in 0.934 ± 0.012. */
export function meanText(figure: OverSeeds | undefined): string {
	if (figure === undefined) return "-";
	const { mean, interval } = figure;
	return interval === undefined ? mean.toFixed(3) : `${mean.toFixed(3)} ± ${(interval[1] - mean).toFixed(3)}`;
}

/** Formats a parameter: integers exactly, and other values to three digits. */
export function valueText(value: number | undefined): string {
	if (value === undefined) return "-";
	return String(Number.isInteger(value) ? value : Number(value.toPrecision(3)));
}

export function percentText(share: number): string {
	return `${Math.round(100 * share)} %`;
}

export function sourceText({ source: { kind, name }, trainingRecords }: Conditions): string {
	const count = trainingRecords.toLocaleString("en-US");
	return kind === "synthetic"
		? `${count} synthetic records shaped like ${name}`
		: `${count} public records of ${name}`;
}

export function spaceText(space: Space): string {
	const parts = parametersOf(space).map((parameter) => {
		const domain = space[parameter]!;
		const values =
			"from" in domain
				? `${valueText(domain.from)} to ${valueText(domain.to)}`
				: domain.map(valueText).join(", ");
		return `${NAMES[parameter]} ${values}`;
	});
	return parts.join("; ");
}

/** Returns the caveats that a reader needs before relying on the results. */
export function caveatsOf({
	source,
	score,
	trainingRecords,
	intendedRecords = trainingRecords,
}: Conditions): string[] {
	const caveats: string[] = [];
	if (source.kind === "synthetic")
		caveats.push(
			`The records are synthetic, with a best achievable ${NAMES[score === "r2" ? score : "accuracy"]} of ${source.ceiling}. They show trends, and real records may score very differently.`,
		);
	if (source.kind === "public")
		caveats.push(`${source.name} was declared public. These results do not protect its records.`);
	if (trainingRecords < intendedRecords)
		caveats.push(
			`The job is for ${intendedRecords} training records, but only ${trainingRecords} were available. Noise will affect the real job less.`,
		);
	return caveats;
}
