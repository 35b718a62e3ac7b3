/** Makes a failing scenario smaller while it keeps failing in the same way. */
import type { Scenario, Step } from "./scenario.ts";

/** The optional keys of a step. Without `forMs`, a fault is permanent. */
const OPTIONAL_KEYS = [
	"afterMs",
	"afterPackets",
	"afterWrites",
	"afterSends",
	"afterVotes",
	"afterCharges",
	"afterSumVote",
	"forMs",
	"waitsForAll",
	"isOneWay",
	"ignore",
	"keepsFilling",
];

/**
 * Returns the smallest scenario found, which is the given one if no other fails.
 * @param stillFails is called at most `maximumRuns` times
 */
export async function shrinkScenario(
	scenario: Scenario,
	stillFails: (candidate: Scenario) => Promise<boolean>,
	maximumRuns: number,
): Promise<Scenario> {
	const tried = new Set<string>();
	async function findSmaller(): Promise<Scenario | undefined> {
		for (const candidate of listCandidates(scenario)) {
			const text = JSON.stringify(candidate);
			if (tried.size >= maximumRuns) return undefined;
			if (tried.has(text)) continue;
			tried.add(text);
			if (await stillFails(candidate)) return candidate;
		}
		return undefined;
	}
	for (let smaller = await findSmaller(); smaller !== undefined; smaller = await findSmaller())
		scenario = smaller;
	return scenario;
}

/** Yields the largest simplifications first. */
function* listCandidates(scenario: Scenario): Generator<Scenario> {
	const { steps, members } = scenario;
	if (scenario.isFresh) yield { ...scenario, isFresh: false };
	for (let size = Math.ceil(steps.length / 2); size >= 1; size = Math.floor(size / 2))
		for (let end = steps.length; end > 0; end -= size)
			yield { ...scenario, steps: steps.filter((_, index) => index < end - size || index >= end) };
	// Two members need another charter, and would fail for other reasons.
	if (members > 3) for (let site = members - 1; site >= 0; site--) yield dropMember(scenario, site);
	if (scenario.manual?.length) yield { ...scenario, manual: [] };
	if (scenario.charter !== "default" && members > 2) yield { ...scenario, charter: "default" };
	for (const [index, step] of steps.entries())
		for (const simpler of simplifyStep(step)) yield { ...scenario, steps: steps.with(index, simpler) };
}

function* simplifyStep(step: Step): Generator<Step> {
	if (step.kind === "train" && step.rounds > 1) yield { ...step, rounds: Math.floor(step.rounds / 2) };
	const entries = Object.entries(step);
	for (const [key, value] of entries)
		if (OPTIONAL_KEYS.includes(key) && value)
			yield Object.fromEntries(entries.filter(([kept]) => kept !== key)) as unknown as Step;
}

/** Drops a member and the steps that name it, and renumbers the later ones. */
function dropMember(scenario: Scenario, dropped: number): Scenario {
	const renumber = (site: number) => (site > dropped ? site - 1 : site);
	const renumberAll = (sites: readonly number[]) => sites.filter((site) => site !== dropped).map(renumber);
	const steps = scenario.steps.flatMap((step): Step[] => {
		if (!("site" in step)) return [step];
		if (step.site === dropped || ("other" in step && step.other === dropped)) return [];
		const other = "other" in step && { other: renumber(step.other) };
		const others = "others" in step && { others: renumberAll(step.others) };
		return [{ ...step, site: renumber(step.site), ...other, ...others }];
	});
	return { ...scenario, members: scenario.members - 1, manual: renumberAll(scenario.manual ?? []), steps };
}
