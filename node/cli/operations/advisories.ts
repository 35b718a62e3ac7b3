/** The advisories' part of `althing doctor`. It never fails, because an earlier result does not keep a node from working. */
import { AlthingError } from "../../../crypto/error.ts";
import { shortList } from "../../../src/data/shortList.ts";
import type { AdvisoryView, ConcernedResult } from "../../api/operations/advisories.ts";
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
	mixed: "made partly, or perhaps, by an affected version",
	peer: "another member ran an affected or unknown version",
	dataset: "an affected version registered its dataset",
	model: "it starts from a model in this list",
	settings: "its settings keep the behavior of earlier versions",
	unreadable: "its settings can no longer be read",
};

/** Returns one check, and the advisories that concern a result or cannot be fully checked. */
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
				"not checked yet: the node has more of its history to read",
				"Run althing doctor again. It continues where it stopped.",
			),
		};

	const advisories = report.advisories.filter(({ results, unchecked }) => results.length > 0 || unchecked);
	const found = advisories.filter(({ results }) => results.length > 0).length;
	const detail = `${found || "none"} of ${report.advisories.length} may concern stored results. If you have used an earlier version, docs/reference/advisories.md lists those to check by hand`;
	if (found === 0) return { check: { name: "advisories", state: "ok", detail }, advisories };
	return {
		check: warn(detail, "For all results of one advisory, run althing doctor --advisory ID."),
		advisories,
	};
}

/** Waits until the node has read its history. @throws AlthingError `usage.invalid` for an unknown ID */
export async function findAdvisory(session: Pick<Session, "client">, id: string): Promise<AdvisoryView> {
	const client = await session.client();
	let report = await client.call("advisory.list", {});
	while (!report.complete) report = await client.call("advisory.list", {});

	const found = report.advisories.find((advisory) => advisory.id === id.toUpperCase());
	if (found !== undefined) return found;
	throw new AlthingError(
		"usage.invalid",
		`There is no advisory ${id}. IDs run from ALT-001 to ALT-${report.advisories.length}.`,
	);
}

/** Returns a few lines for each advisory that concerns a result, however many results it has. */
export function summaryLines(advisories: readonly AdvisoryView[]): string[] {
	return advisories.flatMap(({ id, kind, subject, fault, remedy, results }) => {
		const named = Object.entries(VERDICTS).flatMap(([verdict, verb]) => {
			const names = results.filter((result) => result.verdict === verdict).map(shortName);
			return names.length === 0 ? [] : `${verb} ${shortList(names, MAX_NAMED)}`;
		});
		return named.length === 0
			? []
			: [
					`${id}  ${subject}`,
					...[...named, [...faultLines(kind, fault), remedy].join(" ")].map((line) => `         ${line}`),
				];
	});
}

export function detailLines({
	id,
	kind,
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
		...faultLines(kind, fault),
		`Affected: ${affected.join(", ") || "no release"}. Fixed in ${fixed}.`,
		`What to do: ${remedy}`,
		...(unchecked ? [`Not fully checked. ${unchecked}`] : []),
		"",
		...results.map((result) => `${VERDICTS[result.verdict]} ${shortName(result)}: ${CAUSES[result.cause]}`),
		...(results.length === 0 ? ["No stored result was found."] : []),
	];
}

function faultLines(kind: AdvisoryView["kind"], fault: string | undefined): string[] {
	return fault ? [`${FAULTS[kind]} ${fault.replace(/\.?$/, ".")}`] : [];
}

function shortName({ kind, id, name }: ConcernedResult): string {
	if (name.includes(id)) return `${kind} ${name}`;
	return `${kind} ${name} (${id.replace(/([0-9a-f]{8})[0-9a-f]{8,}$/, "$1")})`;
}
