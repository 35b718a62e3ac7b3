/**
 * Explores when the members of a fast session may reveal their self seeds, under the signing rules of consensus.
 * The property: a sum that opens is the only value that can be decided.
 *
 * Value "a" names the fast sum. Value "b" is any other, such as a full session's sum in the same iteration. Both
 * may be proposed or carried in any iteration. As in statementSets.ts, corrupt members have signed everything.
 * The model assumes that the fast sum opens only with the seed of every honest member of the session.
 */
import { canRunFast, mayRevealSeed, shareThreshold } from "#protocols/aggregation/fast/rules.ts";
import { type Electorate, quorum } from "#protocols/decision/index.ts";
import { isFree, type Own, RULES, type Rules } from "#protocols/decision/rules.ts";
import {
	combinations,
	describe,
	type Layer,
	layerOf,
	NOTARIZATIONS,
	provenBy,
	reachableOwns,
	votableAfter,
} from "./statementSets.ts";

const FAST = "a";
const OTHER = "b";

/** Whether a member of the session reveals its seed, given its statements in one iteration. */
export type Reveals = (own: Own, iteration: number) => boolean;

/** Every member is assumed to hold the fast proposal, because one that does not reveals nothing. */
export const PRODUCT_REVEALS: Reveals = (own, iteration) => iteration === 0 && mayRevealSeed(own, FAST);

/** Weaker rules, to show that each condition of the product's rule is necessary. */
export const UNSAFE_REVEALS = {
	"the VOTE": (own, iteration) => iteration === 0 && own.vote === FAST,
	"any iteration's FINAL": (own) => mayRevealSeed(own, FAST),
	"the first FINAL of any value": (own, iteration) => iteration === 0 && mayRevealSeed(own, own.final),
} satisfies Record<string, Reveals>;

export interface SeedSetting {
	readonly members: number;
	readonly corrupt: number;
	/** The size of the session, and how many of its members are corrupt. */
	readonly inSession: number;
	readonly corruptInSession: number;
	/** It may distinguish iteration 0 from the later ones, but not those from each other. */
	readonly reveals?: Reveals;
	/** Whether honest members outside the session accept the fast sum as a new value. Defaults to true. */
	readonly outsidersVote?: boolean;
}

export interface SeedFindings {
	/** The number of signing patterns explored. */
	readonly states: number;
	/** Whether the sum can open without the shares that honest members reveal after the decision. */
	readonly opensEarly: boolean;
	/** The certificates of a shortest run in which the fast sum opens and another value is decided. */
	readonly violation: string | undefined;
}

/** One iteration's certificates, and how many honest members revealed their seeds in it. */
interface Step {
	readonly layer: Layer;
	readonly seeds: number;
}

interface Run {
	readonly layers: readonly Layer[];
	/** The number of honest seeds that are still secret. */
	readonly closed: number;
}

const ABSTAINING: Rules = {
	...RULES,
	mayVote: (own, proven, iteration, value, acceptable) =>
		RULES.mayVote(own, proven, iteration, value, () => value !== FAST && acceptable()),
};

function electorateOf({ members, corrupt }: SeedSetting): Electorate {
	return { members: Array.from({ length: members }, (_, i) => `member ${i}`), corruption: corrupt };
}

/** Whether the product runs a fast session in this setting. */
export function isAdmitted(setting: SeedSetting): boolean {
	return canRunFast(electorateOf(setting), setting.inSession);
}

/** Returns every f, size of the session and placement of the corrupt members that leaves an honest one in it. */
export function allSessions(members: number): SeedSetting[] {
	const found: SeedSetting[] = [];
	for (let corrupt = 0; corrupt < members; corrupt++)
		for (let honest = 1; honest <= members - corrupt; honest++)
			for (let corruptInSession = 0; corruptInSession <= corrupt; corruptInSession++)
				found.push({ members, corrupt, inSession: honest + corruptInSession, corruptInSession });
	return found;
}

/** Yields the outcome of each way that the honest members can sign in the iteration after these. */
function* stepsAfter(setting: SeedSetting, layers: readonly Layer[]): Generator<Step> {
	const { members, corrupt, reveals = PRODUCT_REVEALS, outsidersVote = true } = setting;
	const honestInside = setting.inSession - setting.corruptInSession;
	const needed = quorum(electorateOf(setting));
	const iteration = layers.length;
	for (const assumed of NOTARIZATIONS) {
		const proven = provenBy([...layers, { notarized: assumed, skipped: false, final: [] }]);
		const ofOutsider = reachableOwns(outsidersVote ? RULES : ABSTAINING, proven, iteration);
		const outsiders = [...combinations(ofOutsider, members - corrupt - honestInside)];
		for (const inside of combinations(reachableOwns(RULES, proven, iteration), honestInside)) {
			const seeds = inside.filter((own) => reveals(own, iteration)).length;
			for (const outside of outsiders) {
				const owns = inside.concat(outside);
				// A value can be finalized only if this iteration's votes notarize it.
				if (assumed.every((value) => owns.filter(({ vote }) => vote === value).length + corrupt >= needed))
					yield { layer: layerOf(owns, corrupt, needed), seeds };
			}
		}
	}
}

/**
 * Explores one iteration at a time until no new state appears, so the result holds for any number of iterations.
 * A state is what the rules ask of the past, the decisions so far, and the number of secret seeds.
 */
export function exploreSeeds(setting: SeedSetting): SeedFindings {
	const { inSession, corruptInSession } = setting;
	const remembered = new Map<string, readonly Step[]>();
	let states = 0;
	const next = (layers: readonly Layer[]): readonly Step[] => {
		const key = pastOf(layers);
		const known = remembered.get(key);
		if (known !== undefined) return known;
		const found = new Map<string, Step>();
		for (const step of stepsAfter(setting, layers)) {
			states++;
			found.set(`${describe([step.layer])} ${step.seeds}`, step);
		}
		remembered.set(key, [...found.values()]);
		return [...found.values()];
	};
	// With t shares, the corrupt members rebuild every seed themselves.
	const hasShares = corruptInSession >= shareThreshold(electorateOf(setting), inSession);
	const runs = new Map<string, Run>([
		["", { layers: [], closed: hasShares ? 0 : inSession - corruptInSession }],
	]);
	let opensEarly = false;
	for (const { layers, closed } of runs.values()) {
		opensEarly ||= closed === 0;
		// After the decision of the fast sum, the shares open it.
		if ((closed === 0 || decides(layers, FAST)) && decides(layers, OTHER))
			return { states, opensEarly, violation: describe(layers) };
		for (const { layer, seeds } of next(layers)) {
			// Members are interchangeable, so in the worst case these seeds are all new.
			const run = { layers: [...layers, layer], closed: Math.max(0, closed - seeds) };
			const key = [
				pastOf(run.layers),
				run.closed,
				decides(run.layers, FAST),
				decides(run.layers, OTHER),
			].join();
			if (!runs.has(key)) runs.set(key, run);
		}
	}
	return { states, opensEarly, violation: undefined };
}

function pastOf(layers: readonly Layer[]): string {
	return [layers.length === 0, isFree(provenBy(layers), layers.length), votableAfter(RULES, layers)].join();
}

function decides(layers: readonly Layer[], value: typeof FAST | typeof OTHER): boolean {
	return layers.some(({ final }) => final.includes(value));
}
