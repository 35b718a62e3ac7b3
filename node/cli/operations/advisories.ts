/** The advisories' part of `althing doctor`. It never fails, because an earlier result does not keep a node from working. */
import { AlthingError } from "#crypto/error.ts";
import { shortList } from "#src/data/shortList.ts";
import type { AdvisoryView, ConcernedResult, Severity, Unknown } from "../../api/operations/advisories.ts";
import type { DoctorReport } from "../../api/operations/node.ts";
import type { Session } from "../common/session.ts";

type Check = DoctorReport["checks"][number];

const MAX_NAMED = 3;
const VERDICTS = { affected: "affects", may: "may affect" } as const;
const FAULTS = {
	wrong: "It may be wrong because",
	leak: "It may have revealed or cost",
	attack: "",
} as const;
const CAUSES: Record<ConcernedResult["cause"], string> = {
	version: "made by an affected version",
	mixed: "made partly or possibly by an affected version",
	peer: "another member ran an affected or unknown version",
	dataset: "an affected version registered its dataset",
	model: "it starts from a model in this list",
	settings: "its settings keep the behavior of earlier versions",
	unreadable: "its settings can no longer be read",
};
const SEVERITIES: readonly Severity[] = ["high", "medium", "low"];
const UNKNOWNS: Record<Unknown, string> = {
	contents: "only if a text file had unusual cells, separators or encoding",
	source: "only if another member, or a removed dataset, had such a file or column",
	language: "only if a trainer was written in a different language than its job suggests",
	tuning: "only if a tuning run had extreme settings",
};
const EARLIER_DAEMON = "not checked: the node still runs an earlier version";
const UNSEEN = "only to something that the node keeps no record of";

/** Returns one check, and the advisories that can apply to this node, the most serious first. */
export async function checkAdvisories(
	session: Pick<Session, "client">,
): Promise<{ check: Check; advisories?: AdvisoryView[] }> {
	const warn = (detail: string, remedy: string): Check => ({
		name: "advisories",
		state: "warning",
		detail,
		remedy,
	});

	const report = await (await session.client()).call("advisory.list", {}).catch((error: unknown) => {
		if (error instanceof AlthingError) return error;
		throw error;
	});
	if (report instanceof AlthingError)
		return {
			check: warn(`not checked: ${report.message}`, "If the node still runs an earlier version, restart it."),
		};
	if (!report.complete)
		return {
			check: warn(
				"not checked yet: the node has not finished reading its history",
				"Run althing doctor again. It continues where it stopped.",
			),
		};

	// A daemon of an earlier release states neither a severity nor what can apply.
	if (report.advisories.some(({ severity }) => severity === undefined))
		return { check: warn(EARLIER_DAEMON, "Restart it.") };

	const advisories = sortBySeverity(report.advisories.filter(({ canApply }) => canApply));
	const found = advisories.filter(isFound);
	const serious = found.filter(({ severity }) => severity === "high").length;
	const undecided = advisories.length - found.length;
	const detail = [
		`${report.advisories.length} known defects of earlier versions were checked`,
		found.length === 0
			? "no affected result was found on this node"
			: `${found.length} may affect results on this node`,
		...(serious > 0 ? [`${serious} of high severity`] : []),
		...(undecided > 0 ? [`${undecided} ${found.length > 0 ? "more " : ""}cannot be ruled out`] : []),
	].join("; ");
	if (found.length === 0) return { check: { name: "advisories", state: "ok", detail }, advisories };
	return {
		check: warn(detail, "For all results of one advisory, run althing doctor --advisory ID."),
		advisories,
	};
}

/** Returns all advisories, once the node has read its history. */
export async function listAdvisories(session: Pick<Session, "client">): Promise<AdvisoryView[]> {
	const client = await session.client();
	let report = await client.call("advisory.list", {});
	while (!report.complete) report = await client.call("advisory.list", {});
	return report.advisories;
}

/** @throws AlthingError `usage.invalid` for an unknown ID */
export async function findAdvisory(session: Pick<Session, "client">, id: string): Promise<AdvisoryView> {
	const advisories = await listAdvisories(session);
	const found = advisories.find((advisory) => advisory.id === id.toUpperCase());
	if (found !== undefined) return found;
	throw new AlthingError(
		"usage.invalid",
		`There is no advisory ${id}. IDs run from ALT-001 to ALT-${advisories.length}.`,
	);
}

/**
 * Returns a few lines for each advisory that concerns a result, however many results it has. The advisories that the
 * store cannot decide follow, in one line for each reason.
 */
export function summaryLines(advisories: readonly AdvisoryView[]): string[] {
	const applicable = sortBySeverity(advisories.filter(({ canApply }) => canApply));
	const undecided = applicable.filter((advisory) => !isFound(advisory));
	return [...applicable.filter(isFound).flatMap(warningLines), ...undecidedLines(undecided)];
}

function warningLines({ id, kind, severity, subject, fault, remedy, results }: AdvisoryView): string[] {
	const sorted = results.toSorted((a, b) => Number("unknown" in a) - Number("unknown" in b));
	const named = Object.entries(VERDICTS).flatMap(([verdict, verb]) => {
		const names = sorted.filter((result) => result.verdict === verdict).map(shortName);
		return names.length === 0 ? [] : `${verb} ${shortList(names, MAX_NAMED)}`;
	});
	return [
		`${id}  [${severity}] ${subject}`,
		...[...named, [...faultLines(kind, fault), remedy].join(" ")].map((line) => `         ${line}`),
	];
}

function undecidedLines(advisories: readonly AdvisoryView[]): string[] {
	if (advisories.length === 0) return [];
	const byReason = Map.groupBy(advisories, ({ results: [first] }) =>
		first?.unknown ? UNKNOWNS[first.unknown] : UNSEEN,
	);
	const label = ({ id, severity }: AdvisoryView) => (severity === "high" ? `${id} [high]` : id);
	return [
		"The node cannot tell whether these apply. To read one, run althing doctor --advisory ID. They apply",
		...[...byReason].map(([reason, group]) => `  ${reason}: ${group.map(label).join(", ")}`),
	];
}

export function detailLines({
	id,
	kind,
	severity,
	subject,
	fault,
	affected,
	fixed,
	remedy,
	unchecked,
	results,
}: AdvisoryView): string[] {
	return [
		`${id}: ${subject}`,
		// A daemon of an earlier release states no severity.
		...(severity ? [`Severity: ${severity}.`] : []),
		...faultLines(kind, fault),
		`Affected: ${affected.join(", ") || "no release"}. Fixed in ${fixed}.`,
		`What to do: ${remedy}`,
		...(unchecked ? [`Not fully checked. ${unchecked}`] : []),
		"",
		...results.map(describeResult),
		...(results.length === 0 ? ["No stored result was found."] : []),
	];
}

/** Returns one line for each advisory, whether it can apply or not. */
export function indexLines(advisories: readonly AdvisoryView[]): string[] {
	if (advisories.some(({ severity }) => severity === undefined)) return [`${EARLIER_DAEMON}. Restart it.`];
	return sortBySeverity(advisories).map(
		(advisory) =>
			`${advisory.id}  ${advisory.severity.padEnd(6)}  ${describeStanding(advisory).padEnd(9)}  ${advisory.subject}`,
	);
}

/** Whether the store shows a result that the advisory concerns. */
function isFound({ results }: AdvisoryView): boolean {
	return results.some(({ unknown }) => unknown === undefined);
}

function describeStanding(advisory: AdvisoryView): string {
	if (isFound(advisory)) return "found";
	return advisory.canApply ? "undecided" : "ruled out";
}

/** The sort is stable, so the advisories of one severity stay in the order of their IDs. */
function sortBySeverity(advisories: readonly AdvisoryView[]): AdvisoryView[] {
	return advisories.toSorted((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}

function describeResult(result: ConcernedResult): string {
	const condition = result.unknown ? `, but ${UNKNOWNS[result.unknown]}` : "";
	return `${VERDICTS[result.verdict]} ${shortName(result)}: ${CAUSES[result.cause]}${condition}`;
}

function faultLines(kind: AdvisoryView["kind"], fault: string | undefined): string[] {
	return fault ? [`${FAULTS[kind]} ${fault.replace(/\.?$/, ".")}`] : [];
}

function shortName({ kind, id, name }: ConcernedResult): string {
	if (name.includes(id)) return `${kind} ${name}`;
	return `${kind} ${name} (${id.replace(/([0-9a-f]{8})[0-9a-f]{8,}$/, "$1")})`;
}
