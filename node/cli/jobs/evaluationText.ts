/** How good a model is, for people. */

import { intervalText, roundedValue } from "../../../src/jobs/results/digits.ts";
import type { Estimated } from "../../../src/learning/measures/shares.ts";
import type { NoisedFigures } from "../../../src/techniques/evaluation/evaluationRound.ts";
import type { LocalEvaluation } from "../../api/jobs/evaluation.ts";
import type { JobDetail } from "../../api/services.ts";
import type { Output } from "../common/output.ts";
import { figure, shortPeer, table } from "../common/text.ts";

const WORDS = {
	accuracy: "accuracy",
	auc: "AUC",
	f1: "F1",
	calibrationError: "calibration error",
	meanAbsoluteError: "mean absolute error",
	rootMeanSquaredError: "root mean squared error",
	r2: "R squared",
	positiveRate: "positive rate",
	truePositiveRate: "true-positive rate",
	falsePositiveRate: "false-positive rate",
	outputDistance: "distance to the other model",
	disagreement: "disagreement with it",
	accuracyLost: "accuracy lost against it",
} as const;

type Name = keyof typeof WORDS;
type Comparison = NonNullable<LocalEvaluation["groups"]>;
type ByName = { readonly [One in Name]?: Comparison["gaps"]["accuracy"] };

function namesIn(...all: readonly ByName[]): Name[] {
	return (Object.keys(WORDS) as Name[]).filter((name) => all.some((one) => one[name] !== undefined));
}

function cells(figures: ByName, name: Name): [value: string, interval: string] {
	const estimate = figures[name] as Estimated;
	return [String(roundedValue(estimate)), intervalText(estimate.interval)];
}

export function figuresText(
	{ measures, distance, groups }: Pick<LocalEvaluation, "measures" | "distance" | "groups">,
	out: Output,
): string {
	const all = { ...measures, ...distance };
	const rows = namesIn(all).map((name) => [WORDS[name], ...cells(all, name)]);
	return [
		table(["MEASURE", "VALUE", "95 % INTERVAL"], rows, "No measure can be told.", out.colors.bold),
		...(groups === undefined ? [] : [comparisonText("GROUP", groups, out)]),
	].join("\n\n");
}

function comparisonText(heading: string, { each, gaps }: Comparison, out: Output): string {
	const names = namesIn(...each.map(({ measures }) => measures));
	const row = (figures: ByName) =>
		names.map((name) => figures[name] && `${cells(figures, name).join(" (")})`);
	return table(
		[heading, "RECORDS", ...names.map((name) => WORDS[name].toUpperCase())],
		[
			...each.map(({ name, records, measures }) => [name, records, ...row(measures)]),
			["largest gap", undefined, ...row(gaps)],
		],
		"",
		out.colors.bold,
	);
}

/** The answer of a job that has evaluated a model across the federation. */
export function evaluationText({ answer, participants, history }: JobDetail, out: Output): string {
	const figures = answer as unknown as NoisedFigures;
	const { sites, records, noiseRecords } = figures;
	const names = new Map(participants.map(({ peer, organization }) => [peer, organization]));
	const named = sites && {
		...sites,
		each: sites.each.map((site) => ({ ...site, name: names.get(site.name) ?? shortPeer(site.name) })),
	};
	return [
		figuresText(figures, out),
		...(named === undefined ? [] : [comparisonText("ORGANIZATION", named, out)]),
		`About ${records} held-out records of ${history.at(-1)?.survivors.length ?? 0} organizations, with noise of ${figure(noiseRecords, 2)} records in each sum.\nA figure with too few records for that noise is left out.`,
	].join("\n\n");
}
