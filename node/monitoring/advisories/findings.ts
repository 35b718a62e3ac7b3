/** Decides which stored results each advisory concerns, and how sure that is. */
import type { AdvisoryView, ConcernedResult, Unknown } from "../../api/operations/advisories.ts";
import {
	type Advisory,
	affectedReleases,
	type Condition,
	DATA_TAGS,
	SOURCE_TAGS,
	type Tag,
} from "./list/advisory.ts";
import type { ADVISORIES } from "./list/index.ts";
import type { Release } from "./list/releases.ts";
import type { Origin, StoredResult } from "./results.ts";

interface Finding {
	readonly cause: ConcernedResult["cause"];
	readonly unknown?: Unknown | undefined;
}

type TagTest = (origin: Origin, tag: Tag) => boolean;

const hasTag: TagTest = ({ tags }, tag) => tags.has(tag);
const mayHaveTag: TagTest = ({ tags }, tag) =>
	tags.has(tag) ||
	(tags.has("unknownData") && DATA_TAGS.includes(tag)) ||
	(tags.has("unknownSource") && SOURCE_TAGS.some((source) => source === tag));

/**
 * @param stored a job must come after the job whose model it starts from
 * @param node the node itself, for the advisories whose results the store cannot show
 */
export function applyAdvisory(
	advisory: (typeof ADVISORIES)[number],
	stored: readonly StoredResult[],
	node: Origin,
): AdvisoryView {
	const affected = affectedReleases(advisory);
	const wrongModels = new Map<string | undefined, Finding>();

	const results: ConcernedResult[] = [];
	for (const result of stored) {
		const { kind, id, name, start, modelHash } = result;
		const findings = [...listFindings(advisory, affected, result), wrongModels.get(start) ?? []].flat();
		const finding = findings.find(({ unknown }) => unknown === undefined) ?? findings[0];
		if (finding === undefined) continue;

		const { cause, unknown } = finding;
		if (modelHash !== undefined && advisory.kind === "wrong")
			wrongModels.set(modelHash, { cause: "model", unknown });
		const isProven = advisory.isCertain && cause === "version" && unknown === undefined;
		results.push({
			kind,
			id,
			name,
			verdict: isProven ? "affected" : "may",
			cause,
			...(unknown && { unknown }),
		});
	}

	const { id, kind, severity, fixed, subject, fault, remedy, unchecked } = advisory;
	return {
		id,
		kind,
		severity,
		canApply: results.length > 0 || canApplyUnseen(advisory, affected, stored, node),
		affected,
		fixed,
		subject: plain(kind === "attack" ? `a cheating member could ${subject}` : subject),
		...(fault && { fault: plain(fault) }),
		remedy: plain(remedy),
		...(unchecked && { unchecked }),
		results,
	};
}

/** Whether the advisory can apply to something that the store does not show, such as a report or a Python package. */
function canApplyUnseen(
	{ unchecked, requires, suspects, concerns }: Advisory,
	affected: readonly Release[],
	stored: readonly StoredResult[],
	node: Origin,
): boolean {
	if (unchecked === undefined || !node.own.some((release) => affected.includes(release))) return false;
	const condition = requires ?? suspects?.tags ?? concerns;
	if (condition === undefined) return true;
	return [node, ...stored].some((one) => condition.some((all) => all.every((tag) => mayHaveTag(one, tag))));
}

/** Returns each way in which the advisory can concern the result, the best supported first. */
function listFindings(advisory: Advisory, affected: readonly Release[], result: StoredResult): Finding[] {
	const { concerns = [], suspects } = advisory;
	const match = (condition: Condition, test: TagTest, unknown?: Unknown): Finding[] => {
		const cause = findCause(advisory, affected, result, condition, test);
		return cause === undefined ? [] : [{ cause, unknown }];
	};
	return [
		...match(concerns, hasTag),
		...match(suspects?.tags ?? [], hasTag, suspects?.unknown),
		...match([...concerns, ...(suspects?.tags ?? [])], mayHaveTag, "source"),
	];
}

function findCause(
	advisory: Advisory,
	affected: readonly Release[],
	result: StoredResult,
	condition: Condition,
	test: TagTest,
): Finding["cause"] | undefined {
	const isAffected = (release: Release) => affected.includes(release);
	const fitting = condition.filter((all) => all.every((tag) => test(result, tag)));
	if (fitting.length === 0) return undefined;

	// The result has these tags, so a dataset that is no longer known may have given them.
	const passesOn = (dataset: Origin) =>
		dataset.own.some(isAffected) &&
		fitting.some((all) => all.every((tag) => mayHaveTag(dataset, tag) || !DATA_TAGS.includes(tag)));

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
