/** Formats compliance assessments for the terminal. */

import { CONTROL_STATES } from "#src/audit/declarations/laws.ts";
import { actorText } from "#src/compliance/actorText.ts";
import type {
	Assessment,
	AttestationResult,
	CheckResult,
	ControlResult,
	LawResult,
} from "#src/compliance/assessment.ts";
import { counted } from "#src/compliance/sentences.ts";
import { inWords } from "#src/jobs/results/presentation.ts";
import { fields, printable, table, timeText } from "../common/text.ts";

type Heading = (text: string) => string;

export function assessmentText(assessment: Assessment, heading: Heading): string {
	const { laws, logSize, asOf, integrity, exactJobs } = assessment;
	return [
		...laws.map((law) => lawText(law, heading)),
		...(exactJobs.length === 0 ? [] : [exactJobs.map(({ text }) => printable(text)).join("\n")]),
		...(integrity.verified ? [] : [`The audit log fails verification: ${printable(integrity.problem)}`]),
		`Based on ${logSize} audit log entries${asOf === null ? "" : `, as of ${timeText(asOf)}`}. This is evidence, not a legal verdict.\nFindings and what to do: althing compliance status CONTROL`,
	].join("\n\n");
}

function lawText({ title, result, counts, controls }: LawResult, heading: Heading): string {
	const summary = CONTROL_STATES.filter((state) => counts[state] > 0).map(
		(state) => `${inWords(state)}: ${counts[state]}`,
	);
	const rows = controls.map(({ id, state, title, checks, attestations }) => [
		id,
		inWords(state),
		...[
			checks.map(({ outcome }) => outcome === "passed"),
			attestations.map(({ standing }) => standing === "valid"),
		].map((met) => (state === "not_applicable" ? undefined : `${met.filter(Boolean).length}/${met.length}`)),
		title,
	]);
	const headers = ["CONTROL", "STATE", "PASSED", "ATTESTED", "TITLE"];
	const states = `${counted(controls.length, "control")} (${summary.join(", ")})`;
	return [heading(title), result, states, table(headers, rows, "", heading)].filter(Boolean).join("\n");
}

export function controlText(control: ControlResult): string {
	const { id, title, state, references, requirement, appliesWhen, notes, exclusion } = control;
	const head = givenFields({
		[id]: title,
		state: inWords(state),
		because: exclusion && `${exclusion.reason} (${actorText(exclusion.by)}, entry ${exclusion.entry})`,
		law: references.map(({ provision }) => provision).join(", "),
		requires: requirement,
		"applies when": appliesWhen,
		note: notes,
	});
	return [head, ...control.checks.map(checkText), ...control.attestations.map(attestationText)].join("\n\n");
}

function checkText({ label, outcome, text, finding, remedy, entries }: CheckResult): string {
	return givenFields({
		check: `${label}, ${outcome.replace("_", " ")}`,
		tests: text,
		finding,
		"to do": remedy,
		entries: entries.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(", "),
	});
}

export function attestationText({ id, standing, statement, role, filed }: AttestationResult): string {
	return givenFields({
		attestation: `${id}, ${standing}`,
		states: statement,
		role: filed?.role ?? role,
		filed: filed && `${timeText(filed.at)} by ${actorText(filed.by)}, entry ${filed.entry}`,
		expires: filed && timeText(filed.expiresAt),
		document: filed?.documentSha256,
		"kept at": filed?.reference,
	});
}

function givenFields(values: Readonly<Record<string, string | undefined>>): string {
	return fields(Object.entries(values).filter(([, value]) => value));
}
