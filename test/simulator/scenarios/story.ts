/** Tells what happened in a run, one line for each step. */
import type { ActionRecord, FaultRecord, History } from "./history.ts";
import type { Action, Fault, Scenario } from "./scenario.ts";

const UNTOLD = /^(kind|site|forMs|after.*)$/;

export function tellStory(scenario: Scenario, history: History): string[] {
	const { members, charter, allowsExact, manual = [], slots } = scenario;
	const setting = [
		`${members} members`,
		`${charter} charter`,
		...(allowsExact ? ["exact results allowed"] : []),
		...(slots === undefined ? [] : [`${slots} job at a time`]),
		...manual.map((site) => `${nameSite(site)} approves by hand`),
	];
	const lines = [
		...history.actions.map((action) => ({ ...action, end: describeOutcome(action, history) })),
		...history.faults.map((fault) => ({ ...fault, end: describeSpan(fault) })),
	]
		.sort((a, b) => a.atMs - b.atMs)
		.map(({ atMs, step, end }) => `${formatSeconds(atMs).padStart(11)}  ${describeStep(step)}: ${end}`);
	return [`Seed ${scenario.seed}: ${setting.join(", ")}.`, ...lines];
}

function describeStep(step: Action | Fault): string {
	const details = Object.entries(step)
		.filter(([key, value]) => !UNTOLD.test(key) && value !== undefined && value !== false)
		.map(([key, value]) => {
			if (key === "other" || key === "others")
				return `with ${[value].flat().map(nameSite).join(" and ") || "nobody"}`;
			return `${key === "label" ? "job" : key} ${value}`;
		});
	const who = "site" in step ? nameSite(step.site) : "Everyone";
	return `${who} ${step.kind}${details.length > 0 ? ` (${details.join(", ")})` : ""}`;
}

function describeOutcome({ step, outcome, code, message = "" }: ActionRecord, { jobs }: History): string {
	if (outcome === "refused") return `${code} (${message.replaceAll(/\s+/g, " ").slice(0, 160)})`;
	const job = jobs.find((submitted) => "label" in step && submitted.step.label === step.label);
	if (job?.step.kind !== step.kind) return outcome;
	return `${job.id.slice(0, 12)}, submitted by ${nameSite(job.step.site)}`;
}

function describeSpan({ step, endedAtMs, file }: FaultRecord): string {
	const place = file === undefined ? "" : `in ${file}, `;
	if (endedAtMs === undefined) return `${place}for good`;
	return `${place}${step.forMs === undefined ? "until a remedy at" : "until"} ${formatSeconds(endedAtMs)}`;
}

function nameSite(index: number): string {
	return `Site ${index + 1}`;
}

function formatSeconds(timeMs: number): string {
	return `${(timeMs / 1000).toFixed(3)} s`;
}
