/** The summary of reports in the first two wordings. It is frozen, so that they still verify. */

import { CONTROL_STATES } from "#src/audit/declarations/laws.ts";
import {
	type Block,
	type Field,
	fields,
	heading,
	paragraph,
	type Section,
	TONES,
	table,
} from "#src/documents/blocks.ts";
import { type LawResult, stateText } from "../../assessment.ts";
import { listText, STATEMENT_LABELS, words } from "../../registers/wording.ts";
import { counted, minuteText } from "../../sentences.ts";
import type { Report } from "../report.ts";
import { phrased, spelled, worded } from "../wording.ts";
import { budgetChart } from "./budget.ts";
import { failed, gap, muted, NOT_STATED, STATE_TONES } from "./marks.ts";

export function earlierSummarySection(report: Report): Section {
	const { recipe, organization, period, federation, assessment } = report;
	const profile = assessment.organization;
	return {
		title: "Summary",
		blocks: [
			fields(
				["Organization", profile === undefined ? organization : `${organization} (${profile.country})`],
				["Legal roles", profile === undefined ? NOT_STATED : listText(profile.roles.map(words))],
				["Privacy contact", profile?.contact ?? NOT_STATED],
				["Federation", federation?.name ?? "none"],
				["Covers", scopeText(report)],
				["Period", `${minuteText(period.from)} to ${minuteText(period.to)}`],
			),
			paragraph(muted(report.notice)),
			...assessment.laws.flatMap((law) => [statesChart(law), checksLine(law)]),
			heading("What needs attention"),
			table(
				[
					["Where", 27],
					["What", 73],
				],
				concerns(report),
				worded(recipe, "noConcerns", "The node found nothing that needs attention."),
			),
			...budgetChart(report),
		],
	};
}

function scopeText({ recipe, registers }: Report): string {
	const { scope } = recipe;
	const parts = [
		scope.job && ["job", ...registers.jobs.map(({ name }) => name), scope.job].join(" "),
		scope.account && `privacy account ${scope.account}`,
		scope.federation && `jobs of federation ${scope.federation}`,
	];
	const what = parts.filter(Boolean).join("; ") || "everything at this node";
	return `${what}: ${counted(registers.processing.length, spelled(recipe, "dataset"))}, ${counted(registers.jobs.length, "job")}`;
}

function statesChart({ law, counts, controls }: LawResult): Block {
	return {
		kind: "bars",
		title: `${law.toUpperCase()}: ${counted(controls.length, "control")} by state`,
		bars: CONTROL_STATES.map((state) => ({
			label: stateText(state),
			share: counts[state] / controls.length,
			text: `${counts[state]}`,
			color: TONES[STATE_TONES[state]].ink,
		})),
	};
}

/**
 * Summarizes the individual checks. Otherwise, having no control in the state "checks passed" would suggest
 * that no check passed.
 */
function checksLine({ controls }: LawResult): Block {
	const checks = controls.flatMap((control) => (control.state === "not_applicable" ? [] : control.checks));
	const outcomes = [...new Map(checks.map(({ id, outcome }) => [id, outcome])).values()];
	const count = (wanted: string) => outcomes.filter((outcome) => outcome === wanted).length;
	return paragraph(
		`They rest on ${counted(outcomes.length, "automated check")}: ${count("passed")} passed, ${count("failed")} failed, ${count("no_evidence")} without evidence.`,
	);
}

/** Failures first, then what is missing. */
function concerns({ recipe, assessment, registers, isOlderThanLog }: Report): Field[] {
	const failures: Field[] = [];
	const gaps: Field[] = [];
	const controls = assessment.laws
		.flatMap((law) => law.controls)
		.filter(({ state }) => state !== "not_applicable");
	if (!assessment.integrity.verified)
		failures.push(["Audit log", failed(`It does not verify: ${assessment.integrity.problem}`)]);
	const findings = controls.flatMap(({ id, title, checks }) =>
		checks.flatMap(({ outcome, finding }) =>
			outcome === "failed" ? [{ control: `${id} ${title}`, finding }] : [],
		),
	);
	for (const [finding, where] of Map.groupBy(findings, (one) => one.finding))
		failures.push([listText([...new Set(where.map(({ control }) => control))], 3), failed(finding)]);
	for (const { reference, standing, dueOn } of registers.requests)
		if (standing === "overdue")
			failures.push([`Request ${reference}`, failed(`Overdue: the answer was due on ${dueOn}.`)]);
	for (const record of registers.processing) {
		const where = `${spelled(recipe, "Dataset")} ${record.dataset}`;
		if (record.isPastRetention)
			failures.push([
				where,
				failed(`Still registered after its retention date, ${record.statement.retainUntil}.`),
			]);
		if (record.jobsWithoutPurpose > 0)
			gaps.push([
				where,
				gap(`Read by ${counted(record.jobsWithoutPurpose, "job")} before a purpose was stated.`),
			]);
		if (record.gaps.length > 0)
			gaps.push([where, gap(`Not stated: ${listText(record.gaps.map((key) => STATEMENT_LABELS[key]))}.`)]);
	}
	for (const { dataset, jobs } of registers.erasures) {
		const models = jobs.filter(({ model }) => model !== null);
		const retrained = models.filter(({ retraining }) => retraining?.state === "completed");
		const text = `${retrained.length} of ${counted(models.length, "model")} retrained. The node deletes no old model.`;
		if (models.length > 0) gaps.push([`Erasure of ${dataset}`, gap(text)]);
	}
	const wanted = controls
		.flatMap(({ attestations }) => attestations)
		.filter(({ standing }) => standing !== "valid");
	const roles = [...Map.groupBy(wanted, ({ role }) => role)].map(
		([role, { length }]) => `${words(role)} (${length})`,
	);
	if (wanted.length > 0)
		gaps.push(["Attestations", gap(`${wanted.length} to be filed, by: ${listText(roles)}.`)]);
	const unseen = controls.filter(({ state }) => state === "too_little_evidence").map(({ id }) => id);
	if (unseen.length > 0) gaps.push(["Evidence", gap(`Too little for ${listText(unseen, 12)}.`)]);
	if (isOlderThanLog)
		gaps.push([
			"Audit log",
			gap(
				phrased(
					recipe,
					"Activity from before the log began is not covered.",
					"The node is older than its log. What it did before is not covered.",
				),
			),
		]);
	return [...failures, ...gaps];
}
