/** The actions that a report's summary asks for: first what failed, then what is missing. */

import type { Field } from "#src/documents/blocks.ts";
import type { CheckResult } from "../../assessment.ts";
import { COMPLETE_RECORD } from "../../checks/guidance.ts";
import { STATEMENT_NOUNS } from "../../registers/wording.ts";
import { applicable } from "../../result.ts";
import { counted, quoted, series } from "../../sentences.ts";
import type { Report } from "../report.ts";
import { failed } from "./marks.ts";

const MAX_CONTROLS = 4;

type Step = readonly [action: Field[1], concerns: string];
type Found = CheckResult & { readonly control: string };

export function nextSteps(report: Report): Step[] {
	const controls = applicable(report.assessment.laws.flatMap((law) => law.controls));
	const checks = controls.flatMap(({ id, checks }) => checks.map((check) => ({ ...check, control: id })));
	const failures = checks.filter(({ outcome }) => outcome === "failed");
	// The record of processing says exactly what is missing, so it replaces this remedy.
	const gaps = checks.filter(
		({ outcome, remedy }) => outcome === "no_evidence" && remedy !== undefined && remedy !== COMPLETE_RECORD,
	);
	const wanted = controls
		.flatMap(({ attestations }) => attestations)
		.filter(({ standing }) => standing !== "valid");
	const roles = [...Map.groupBy(wanted, ({ role }) => role)]
		.sort(([, a], [, b]) => b.length - a.length)
		.map(([role, { length }]) => `${role} (${length})`);
	const attest = `Have ${counted(wanted.length, "attestation")} filed (althing compliance attest). The responsible ${roles.length === 1 ? "role is" : "roles are"} ${series(roles)}.`;
	return [
		...grouped(failures, ({ finding, remedy }) => `${finding} ${plain(remedy)}`).map(
			([action, concerns]): Step => [failed(action), concerns],
		),
		...overdue(report, failures),
		...recordSteps(report),
		...grouped(gaps, ({ remedy }) => plain(remedy)),
		...(wanted.length === 0 ? [] : [[attest, "Attestations"] as const]),
	];
}

function grouped(checks: readonly Found[], actionOf: (check: Found) => string): [string, string][] {
	return [...Map.groupBy(checks, actionOf)].map(([action, alike]) => [
		action,
		series([...new Set(alike.map(({ control }) => control))], MAX_CONTROLS),
	]);
}

/** A document has no markup for commands. */
function plain(remedy = ""): string {
	return remedy.replaceAll("`", "");
}

/** Missed deadlines that no failed check of these laws reports. */
function overdue({ registers }: Report, failures: readonly Found[]): Step[] {
	const hasFailed = (prefix: string) => failures.some(({ id }) => id.startsWith(prefix));
	const requests = hasFailed("requests.timely") ? [] : registers.requests;
	const datasets = hasFailed("data.retention_kept") ? [] : registers.processing;
	return [
		...requests
			.filter(({ standing }) => standing === "overdue")
			.map(
				({ reference, dueOn }): Step => [
					failed(`Answer request ${reference}, which was due on ${dueOn}.`),
					"Requests",
				],
			),
		...datasets
			.filter(({ isPastRetention }) => isPastRetention)
			.map(
				({ dataset, statement }): Step => [
					failed(
						`Remove dataset ${quoted(dataset)} or state a new retention date. It was due for removal after ${statement.retainUntil}.`,
					),
					"Records of processing",
				],
			),
	];
}

function recordSteps({ registers, isOlderThanLog }: Report): Step[] {
	const steps: Step[] = [];
	for (const { dataset, gaps } of registers.processing) {
		const missing = series(gaps.map((key) => STATEMENT_NOUNS[key]));
		if (gaps.length > 0)
			steps.push([
				`State the ${missing} of dataset ${quoted(dataset)} (althing compliance processing).`,
				"Records of processing",
			]);
	}
	for (const { dataset, jobs } of registers.erasures) {
		const models = jobs.filter(({ model }) => model !== null);
		const retrained = models.filter(({ retraining }) => retraining?.state === "completed").length;
		if (models.length > 0)
			steps.push([
				`Notify the holders of ${counted(models.length, "model")} affected by the erasure of dataset ${quoted(dataset)}, of which ${retrained || "none"} ${retrained > 1 ? "were" : "was"} retrained. The node deletes no old model.`,
				"Erasure",
			]);
	}
	if (isOlderThanLog)
		steps.push([
			"Document any activity from before the log began. This report does not cover it.",
			"Audit log",
		]);
	return steps;
}
