/** Whose records a job's result covers, in words. It is the same for every technique. */
import type { z } from "zod";
import { distinctName } from "../../audit/memberNames.ts";
import type { AnswerWarning } from "./answerWarnings.ts";
import { type coverage, GAPS } from "./coverageSchema.ts";
import { listText } from "./methods.ts";
import { capitalized, type ResultPart } from "./presentation.ts";

export type Coverage = Omit<z.infer<typeof coverage>, "summary" | "warnings">;
export type CoveredMember = Coverage["members"][number];

/** Sentences count the members beyond these. */
const MAX_NAMES = 10;

export function coveredMembers({ members }: Coverage): CoveredMember[] {
	return members.filter(({ extent }) => extent === "whole" || extent === "part");
}

/** Such as "Covers 3 of 4 organizations: A, B and C." It also names the `parts` that have records of fewer. */
export function coverageSummary(coverage: Coverage, parts: readonly ResultPart[] = []): string {
	const { members, isPartlySeen } = coverage;
	const covered = coveredMembers(coverage);
	const narrower = parts.filter(({ contributors }) => contributors < covered.length);
	const asked = members.filter(({ extent }) => extent !== "not_asked").length;
	const count =
		covered.length < asked
			? `${covered.length} of ${asked}`
			: asked === members.length && asked > 2
				? `all ${asked}`
				: asked;
	const verb = narrower.length === 0 ? "Covers" : "Draws on";
	return [
		`${verb} ${count} ${asked === 1 ? "organization" : "organizations"}: ${namesOf(coverage, covered)}.`,
		covered.some(({ rounds }) => rounds !== undefined) && "Not every round used all of them.",
		...describeNarrowerParts(narrower),
		isPartlySeen && "This node did not see who contributed to every round.",
	]
		.filter(Boolean)
		.join(" ");
}

/** Returns one sentence for each number of contributors. */
function describeNarrowerParts(parts: readonly ResultPart[]): string[] {
	return [...new Set(parts.map(({ contributors }) => contributors))].map((count) => {
		const titles = parts.filter(({ contributors }) => contributors === count).map(({ title }) => title);
		const verb = titles.length === 1 ? "has" : "have";
		return `${capitalized(listText(titles))} ${verb} records of only ${count} of them.`;
	});
}

/**
 * @param tellsWhy false for readers outside the federation, whom a member's decision does not concern
 * @param ifLate what to add if a member may have missed a round's deadline
 */
export function coverageWarnings(coverage: Coverage, tellsWhy = true, ifLate?: string): AnswerWarning[] {
	const noteOn = ({ gap, rounds }: CoveredMember) =>
		[
			tellsWhy && gap && gap !== "missed_rounds" && GAPS[gap],
			rounds && `in ${rounds} of ${coverage.rounds} rounds`,
		]
			.filter(Boolean)
			.join("; ");
	const warningsFor = (extent: CoveredMember["extent"], code: string, lead: string) => {
		const found = coverage.members.filter((member) => member.extent === extent);
		const mayBeLate = found.some(({ gap }) => gap === "dropped_out" || gap === "missed_rounds");
		const message = `${lead} ${namesOf(coverage, found, noteOn)}.${ifLate && mayBeLate ? ` ${ifLate}` : ""}`;
		return found.length === 0 ? [] : [{ code, message }];
	};
	const lacks = coverage.isPartlySeen ? "As far as this node saw, the result lacks" : "The result lacks";
	return [
		...warningsFor("none", "coverage.missing_organizations", `${lacks} the records of`),
		...warningsFor(
			"part",
			"coverage.partial_organizations",
			"The result only partly covers these organizations:",
		),
	];
}

function namesOf(
	{ members }: Coverage,
	named: readonly CoveredMember[],
	noteOn: (member: CoveredMember) => string = () => "",
): string {
	const sorted = named.toSorted((a, b) =>
		a.organization.localeCompare(b.organization, "en", { numeric: true }),
	);
	const names = sorted.slice(0, MAX_NAMES).map((member) => {
		const note = noteOn(member);
		return `${distinctName(members, member.peer)}${note && ` (${note})`}`;
	});
	return listText(named.length > MAX_NAMES ? [...names, `${named.length - MAX_NAMES} more`] : names);
}
