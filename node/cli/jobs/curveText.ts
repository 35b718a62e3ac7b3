/** Formats a job's curve for the terminal: the federation's figures, this organization's, and its script's scalars. */

import type { HeldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import {
	accuracyText,
	errorText,
	informative,
	lossText,
} from "#src/techniques/training/evaluation/metricText.ts";
import type { CurveRound, JobCurve, ScalarValue } from "../../api/jobs/curves.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { Output } from "../common/output.ts";
import { figure, peoplesRound, printable, shortId, table } from "../common/text.ts";

interface Measure {
	readonly title: string;
	readonly textOf: (metrics: HeldOutMetrics) => string | undefined;
}

export function curveText({ rounds, notes }: JobCurve, { colors }: Pick<Output, "colors">): string {
	const evaluated = rounds.filter(({ federation, site }) => federation ?? site);
	const logged = rounds.filter(({ scalars }) => scalars);
	const legend = [
		evaluated.length > 0 && "Each round's metrics are for the model at the start of that round.",
		evaluated.some(({ site }) => site) &&
			"The values under HERE are exact and come only from this organization's records. They are not sent to other organizations.",
		logged.length > 0 &&
			"For each scalar, the table shows the mean of the values logged in each round. --json also lists the values by step.",
		...notes,
	].filter((line) => typeof line === "string");
	return [
		figureTable(evaluated, colors.bold),
		...(logged.length === 0 ? [] : [scalarTable(logged, colors.bold)]),
		...(legend.length === 0 ? [] : [legend.join("\n")]),
	].join("\n\n");
}

/** Returns the paragraph of `job show` that leads to the curve, if the job has one of its own here. */
export function curvePointer({ id, spec, history }: JobDetail): string[] {
	if (Object(spec.model).kind !== "trainer" || history.length === 0) return [];
	return [
		`An admin or a privacy officer can see this organization's own metrics with: althing job curve ${shortId(id)}`,
	];
}

function figureTable(rounds: readonly CurveRound[], bold: (text: string) => string): string {
	const columns = measuresOf(rounds).flatMap(({ title, textOf }) => [
		{ title, cells: rounds.map(({ federation }) => federation && textOf(federation)) },
		{ title: `${title} HERE`, cells: rounds.map(({ site }) => site && textOf(site)) },
	]);
	const shown = [
		{ title: "ROUND", cells: rounds.map(roundText) },
		...columns,
		{ title: "TESTED HERE", cells: rounds.map(({ site }) => site?.testRecords) },
	].filter(({ cells }) => cells.some((cell) => cell !== undefined));
	const rows = rounds.map((_, row) => shown.map(({ cells }) => cells[row]));
	const titles = shown.map(({ title }) => title);
	return table(titles, rows, "No evaluations yet.", bold);
}

function measuresOf(rounds: readonly CurveRound[]): Measure[] {
	const named = rounds.flatMap(({ federation, site }) =>
		[federation, site].flatMap((one) => one?.namedMetrics ?? []),
	);
	return [
		{ title: "LOSS", textOf: lossText },
		{ title: "ACCURACY", textOf: accuracyText },
		{ title: "MEAN ERROR", textOf: errorText },
		...[...new Set(named.map(({ name }) => name))].sort().map((name) => ({
			title: printable(name),
			textOf: (metrics: HeldOutMetrics) =>
				figure(informative(metrics).namedMetrics?.find((metric) => metric.name === name)?.value),
		})),
	];
}

/** A script may use other tags in every round, so each tag has rows and not a column. */
function scalarTable(rounds: readonly CurveRound[], bold: (text: string) => string): string {
	const entries = rounds.flatMap((round) => round.scalars!.map((series) => ({ round, ...series })));
	const rows = [...Map.groupBy(entries, ({ tag }) => tag).values()]
		.flat()
		.map(({ tag, round, mean, count }) => [tag, roundText(round), valueText(mean), count]);
	return table(["SCALAR", "ROUND", "MEAN", "VALUES"], rows, "", bold);
}

function roundText(round: CurveRound): string {
	return round.isFinal ? "final" : `${peoplesRound(round)}`;
}

function valueText(value: ScalarValue): string | undefined {
	return typeof value === "string" ? value : figure(value);
}
