/** Decides which stored results each advisory concerns, and how sure that is. */
import type { AdvisoryView, ConcernedResult } from "../../api/operations/advisories.ts";
import { type Advisory, affectedReleases, DATA_TAGS } from "./list/advisory.ts";
import type { ADVISORIES } from "./list/index.ts";
import type { Release } from "./list/releases.ts";
import type { Origin, StoredResult } from "./results.ts";

type Cause = ConcernedResult["cause"];

/** @param stored a job must come after the job whose model it starts from */
export function applyAdvisory(
	advisory: (typeof ADVISORIES)[number],
	stored: readonly StoredResult[],
): AdvisoryView {
	const affected = affectedReleases(advisory);
	const wrongModels = new Set<string | undefined>();

	const results: ConcernedResult[] = [];
	for (const result of stored) {
		const { kind, id, name, start, modelHash } = result;
		const cause = findCause(advisory, affected, result) ?? (wrongModels.has(start) ? "model" : undefined);
		if (cause === undefined) continue;
		if (modelHash !== undefined && advisory.kind === "wrong") wrongModels.add(modelHash);
		results.push({
			kind,
			id,
			name,
			verdict: advisory.isCertain && cause === "version" ? "affected" : "may",
			cause,
		});
	}

	const { id, kind, fixed, subject, fault, remedy, unchecked } = advisory;
	return {
		id,
		kind,
		affected,
		fixed,
		subject: plain(kind === "attack" ? `a cheating member could ${subject}` : subject),
		...(fault && { fault: plain(fault) }),
		remedy: plain(remedy),
		...(unchecked && { unchecked }),
		results,
	};
}

function findCause(
	advisory: Advisory,
	affected: readonly Release[],
	result: StoredResult,
): Cause | undefined {
	const isAffected = (release: Release) => affected.includes(release);
	const fitting = advisory.concerns?.filter((all) => all.every((tag) => result.tags.has(tag))) ?? [];
	if (fitting.length === 0) return undefined;

	const passesOn = ({ tags, own }: Origin) =>
		own.some(isAffected) &&
		fitting.some((all) => all.every((tag) => tags.has(tag) || !DATA_TAGS.includes(tag)));

	if (result.own.some(isAffected)) {
		if (result.isUnreadable) return "unreadable";
		return result.own.every(isAffected) ? "version" : "mixed";
	}
	if (!advisory.isLocal && result.peers?.some(isAffected)) return "peer";
	if (advisory.staysInDataset && result.datasets?.some(passesOn)) return "dataset";
	if (advisory.keptBy && !result.isUnreadable && result.tags.has(advisory.keptBy)) return "settings";
	return undefined;
}

function plain(markdown: string): string {
	return markdown.replace(/\[([^\]]+)\]\([^)]+\)/g, "$1");
}
