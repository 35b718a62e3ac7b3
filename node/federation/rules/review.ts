/** Describes an amendment for its proposer and approvers. Each node derives the review from its own charter. */
import { isDeepStrictEqual } from "node:util";
import { minSafeSurvivors, PAIR } from "#crypto/aggregation/limits.ts";
import { quorum } from "#protocols/decision/index.ts";
import type { Rules } from "#protocols/federation/charter/rules.ts";
import {
	type Charter,
	corruptionOf,
	electorateOf,
	enlarges,
	isLarge,
	listMembersWithRecords,
	listRemarkedMembers,
	minimumSurvivorsOf,
} from "#protocols/federation/index.ts";
import { thresholdOf } from "#protocols/threshold/plan.ts";
import type { AmendmentReview, RuleChange } from "../../api/federation/membership.ts";
import { RULES, type RuleValue, valueInForce } from "./ruleTable.ts";

const THRESHOLD = "thresholdKey.threshold";

/** @param autoApproveJobs whether this node accepts jobs without a person */
export function reviewAmendment(before: Charter, rules: Rules, autoApproveJobs: boolean): AmendmentReview {
	const after = { ...before, rules };
	const differences = [...RULES.keys()].flatMap((key) => differenceIn(key, before, after) ?? []);
	const [flawsBefore, flawsAfter] = [flawsOf(before), flawsOf(after)];
	// A young federation has flaws that only more members cure. They must not block every amendment.
	const newFlaw = [...flawsAfter].find(([key]) => !flawsBefore.has(key))?.[1];
	const refusal = newFlaw ?? keyRefusal(before, after) ?? findAmbiguousMark(before, after);
	const loosensJobs = differences.some(
		({ key, risk }) => risk && !key.startsWith("thresholdKey.") && key !== "maximumMembers",
	);
	const warnings = [
		...[...flawsAfter.values()].filter((flaw) => flaw !== refusal),
		...consequencesOf(before, after),
		...describeMarks(before, after),
		...describeSums(before, after),
		autoApproveJobs &&
			loosensJobs &&
			"This node has policy.autoApproveJobs, so it will accept the newly allowed jobs that fit its policy. Review the policy first, especially policy.exactDisclosures.",
	].filter((warning) => typeof warning === "string");
	return { differences, warnings, ...(refusal === undefined ? {} : { refusal }) };
}

/** Returns why the charter's members cannot have this threshold, if they cannot. */
export function thresholdFlaw(charter: Charter, threshold: number) {
	const members = charter.members.length;
	const corruption = corruptionOf(charter);
	const [least, most] = [Math.max(2, corruption + 1), members - corruption];
	if (threshold >= least && threshold <= most) return undefined;
	const message = `with ${members} members, of which ${corruption} may be corrupt, the threshold must be between ${least} and ${most}. A lower threshold would let the corrupt members use the key, and a higher one would let them block its use`;
	return { message, facts: { members, corruption, least, most } };
}

function differenceIn(key: string, before: Charter, after: Charter): RuleChange | undefined {
	const [old, fresh] = [shownValue(key, before), shownValue(key, after)];
	if (old.text === fresh.text) return undefined;
	const risk =
		RULES.get(key)?.risk(old.value as never, fresh.value as never) ?? pinningRisk(key, before, after);
	return { key, before: old.text, after: fresh.text, ...(risk === undefined ? {} : { risk }) };
}

/** The threshold also depends on f, so its row shows the number in effect. Lists are sets. */
function shownValue(key: string, charter: Charter): { value: RuleValue; text: string } {
	const value = valueInForce(charter.rules, key) ?? "default";
	if (key === THRESHOLD && value !== thresholdOf(charter)) {
		const inEffect = thresholdOf(charter);
		return { value: inEffect, text: `${value} (${inEffect} in effect)` };
	}
	const text = typeof value === "object" ? `[${[...new Set(value)].sort().join(", ")}]` : String(value);
	return { value, text };
}

/** A threshold can stay the same today and still be lower than it would have become. */
function pinningRisk(key: string, before: Charter, after: Charter): string | undefined {
	const stated = ({ rules }: Charter) => rules.thresholdKey?.threshold ?? Number.POSITIVE_INFINITY;
	const isPinned = stated(after) < stated(before) && thresholdOf(after) <= thresholdOf(before);
	return key === THRESHOLD && isPinned
		? "As members join, the key's threshold can stay lower than it would be without this change."
		: undefined;
}

/** Returns, by rule, why no job could run. */
function flawsOf(charter: Charter): Map<string, string> {
	const flaws = new Map<string, string>();
	const { minimumCohort, privacyFloor } = charter.rules;
	const { length } = listMembersWithRecords(charter);
	if (minimumCohort > length) {
		const counted = `${length} ${length === 1 ? "member" : "members"}${length < charter.members.length ? " with records" : ""}`;
		const flaw = `No job can start: minimumCohort is ${minimumCohort}, but the federation has ${counted}.`;
		flaws.set("minimumCohort", flaw);
	}
	if (privacyFloor.techniques.every((one) => one === "none" && privacyFloor.requireDifferentialPrivacy))
		flaws.set(
			"techniques",
			"No job can start: privacyFloor.techniques lists no mechanism that the other privacyFloor rules allow.",
		);
	return flaws;
}

function keyRefusal(before: Charter, after: Charter): string | undefined {
	if (isLarge(before.rules) && !isLarge(after.rules))
		return "maximumMembers cannot return to 256, because a large federation cannot get a threshold key.";
	if (isLarge(after.rules) && !isDeepStrictEqual(before.rules.thresholdKey, after.rules.thresholdKey))
		return "thresholdKey has no effect with maximumMembers above 256. Leave it unchanged.";
	if (generationOf(after) < generationOf(before))
		return `thresholdKey.generation cannot go below ${generationOf(before)}, because a replaced key cannot be restored.`;
	const threshold = after.rules.thresholdKey?.threshold;
	if (threshold === undefined || threshold === before.rules.thresholdKey?.threshold) return undefined;
	const flaw = thresholdFlaw(after, threshold);
	return flaw && `${THRESHOLD} cannot be ${threshold}: ${flaw.message}.`;
}

function consequencesOf(before: Charter, after: Charter): (string | false)[] {
	const members = after.members.length;
	const [oldQuorum, newQuorum] = [quorum(electorateOf(before)), quorum(electorateOf(after))];
	const [oldCorruption, corruption] = [corruptionOf(before), corruptionOf(after)];
	const { requireDifferentialPrivacy, techniques } = after.rules.privacyFloor;
	return [
		corruption !== oldCorruption &&
			`The federation will tolerate corruption of ${corruption} of its ${members} members instead of ${oldCorruption}. Later decisions need ${newQuorum} approvals${newQuorum === oldQuorum ? "" : ` instead of ${oldQuorum}`}.`,
		corruption > oldCorruption &&
			members - corruption < newQuorum &&
			"The members that may be corrupt could block every later decision, including the reversal of this one.",
		corruption > 0 &&
			oldCorruption === 0 &&
			"Protocols that resist only semi-honest members will be refused.",
		enlarges(before.rules, after.rules) &&
			"Every member erases its key share, so files encrypted to the key can never be decrypted. Unfinished jobs end, and jobs that use client selection or gossip are refused. This cannot be undone.",
		thresholdOf(after) < thresholdOf(before) &&
			thresholdOf(before) > oldQuorum &&
			generationOf(after) === generationOf(before) &&
			`The existing key keeps its threshold until ${thresholdOf(before)} members have approved this amendment.`,
		generationOf(after) > generationOf(before) &&
			"The federation gets a new key. Files encrypted to the old key can never be decrypted.",
		requireDifferentialPrivacy === techniques.includes("none") &&
			"Jobs without differential privacy are refused, because two rules must allow them and only one does. Use privacyFloor.allowExactResults to set both rules.",
	];
}

/** The rule lists names, so it cannot tell apart two members that share one. */
function findAmbiguousMark(before: Charter, after: Charter): string | undefined {
	const added = listRemarkedMembers(before, after.rules)
		.map(({ organization }) => organization)
		.filter((name) => after.rules.membersWithoutRecords?.includes(name));
	const shared = added.find((name, place) => added.indexOf(name) !== place);
	return (
		shared &&
		`membersWithoutRecords cannot list ${shared}, because several members have that name. One of them must first leave, and join again under another name with a new node identity.`
	);
}

function describeMarks(before: Charter, after: Charter): (string | false)[] {
	const known = new Set([
		...(before.rules.membersWithoutRecords ?? []),
		...after.members.map(({ organization }) => organization),
	]);
	const unknown = (after.rules.membersWithoutRecords ?? [])
		.filter((name) => !known.has(name))
		.map(
			(name) =>
				`No member is named ${name}. This entry in membersWithoutRecords applies once an organization joins under this name.`,
		);
	if (listRemarkedMembers(before, after.rules).length === 0) return unknown;

	const [old, fresh] = [listMembersWithRecords(before).length, listMembersWithRecords(after).length];
	const corruption = corruptionOf(after);
	const least = minSafeSurvivors(corruption);
	return [
		...unknown,
		`Jobs will ask ${fresh} of the ${after.members.length} members for records, instead of ${old}. Every member must approve this amendment.`,
		corruption > 0 &&
			fresh < least &&
			`Training, queries and studies cannot run: the federation assumes that ${corruption} of its members may be corrupt, so a sum needs ${least} members with records.`,
		fresh === PAIR &&
			after.rules.sumsOfTwo === true &&
			"With sumsOfTwo, each of the two members with records learns the other's totals, and their policies can accept such jobs without manual approval.",
	];
}

/** A fraction does not show how many contributions it means, nor that it allows sums of two. */
function describeSums(before: Charter, after: Charter): string[] {
	const [membersBefore, members] = [
		listMembersWithRecords(before).length,
		listMembersWithRecords(after).length,
	];
	const isChanged =
		members !== membersBefore || before.rules.minimumSurvivorFraction !== after.rules.minimumSurvivorFraction;
	const sentences: string[] = [];
	if (members > PAIR && isChanged) {
		const [old, fresh] = [minimumSurvivorsOf(before, membersBefore), minimumSurvivorsOf(after, members)];
		const comparison = old === fresh ? "as it does now" : `instead of ${old}`;
		const who = members < after.members.length ? "members with records" : "members";
		sentences.push(`A sum among all ${members} ${who} will need ${fresh} contributions, ${comparison}.`);
	}

	const allowsTwo = (charter: Charter) => minimumSurvivorsOf(charter, PAIR + 1) === PAIR;
	const shrinksToThree = members === PAIR + 1 && membersBefore > members;
	if (allowsTwo(after) && (!allowsTwo(before) || shrinksToThree))
		sentences.push(
			"Some jobs may have sums of only two contributions. In such a job, a member can read another's contribution, and a member that cheats can replace the model. With differential privacy, epsilon still holds because each member adds the full amount of noise, but results are less accurate.",
		);
	return sentences;
}

function generationOf({ rules }: Charter): number {
	return rules.thresholdKey?.generation ?? 1;
}
