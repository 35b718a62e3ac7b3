/**
 * Enumerates every set of signed statements that the consensus rules allow.
 *
 * All statements are in one pool, and an honest member may act on any of them at any time. This covers
 * reordering, delay, loss and duplication of messages, and crashes with write-ahead records. It also covers
 * any leader, because a corrupt one proposes whatever the certificates allow. Corrupt members have signed
 * everything.
 */
import { NOTHING_SIGNED, type Own, type Proven, RULES, type Rules } from "#protocols/decision/rules.ts";

const VALUES = ["a", "b"] as const;
type Value = (typeof VALUES)[number];
/** Every set of values that one iteration could notarize, including the one that a quorum rules out. */
export const NOTARIZATIONS: readonly (readonly Value[])[] = [[], ["a"], ["b"], ["a", "b"]];

export interface StatementSetting {
	readonly members: number;
	readonly corrupt: number;
	readonly iterations: number;
	readonly rules?: Rules;
	/** Overrides floor((n + f) / 2) + 1, to show that this quorum is necessary. */
	readonly quorum?: number;
}

export interface StatementSets {
	/** The number of statement sets explored, or of signing patterns within an iteration. */
	readonly states: number;
	/** The reachable combinations of certificates, one string each. */
	readonly certificates: ReadonlySet<string>;
	/** A combination with two conflicting decisions, if one was found. */
	readonly violation: string | undefined;
}

/** Certificates of one iteration. */
export interface Layer {
	readonly notarized: readonly Value[];
	readonly skipped: boolean;
	readonly final: readonly Value[];
}

export function provenBy(layers: readonly Layer[]): Proven {
	return {
		notarized: (iteration, value) => layers[iteration]?.notarized.includes(value as Value) === true,
		skipped: (iteration) => layers[iteration]?.skipped === true,
	};
}

export function describe(layers: readonly Layer[]): string {
	return layers
		.map(
			({ notarized, skipped, final }) =>
				`${notarized.join("")}${skipped ? "s" : ""}${final.length > 0 ? `!${final.join("")}` : ""}`,
		)
		.join("|");
}

function violationOf(layers: readonly Layer[]): string | undefined {
	return new Set(layers.flatMap(({ final }) => final)).size > 1 ? describe(layers) : undefined;
}

function quorumOf({ members, corrupt, quorum }: StatementSetting): number {
	return quorum ?? Math.floor((members + corrupt) / 2) + 1;
}

/**
 * Every combination that a member could sign in one iteration, including illegal ones. The index is its
 * digit.
 */
const OWNS: readonly Own[] = [undefined, ...VALUES].flatMap((final) =>
	[false, true].flatMap((skip) => [undefined, ...VALUES].map((vote) => ({ vote, skip, final }))),
);
const place = (value: string | undefined) => VALUES.indexOf(value as Value) + 1;
const digitOf = ({ vote, skip, final }: Own) => 6 * place(final) + (skip ? 3 : 0) + place(vote);

/** Returns the digits that a member can reach from `own` by signing one more statement. */
function additions(rules: Rules, own: Own, proven: Proven, iteration: number): number[] {
	const next: Own[] = rules.maySkip(own) ? [{ ...own, skip: true }] : [];
	for (const value of VALUES) {
		if (rules.mayVote(own, proven, iteration, value, () => true)) next.push({ ...own, vote: value });
		if (rules.mayFinalize(own, proven, iteration, value)) next.push({ ...own, final: value });
	}
	return next.map(digitOf);
}

export function layerOf(owns: readonly Own[], corrupt: number, quorum: number): Layer {
	const isProven = (test: (own: Own) => boolean) => owns.filter(test).length + corrupt >= quorum;
	return {
		notarized: VALUES.filter((value) => isProven(({ vote }) => vote === value)),
		skipped: isProven(({ skip }) => skip),
		final: VALUES.filter((value) => isProven(({ final }) => final === value)),
	};
}

/**
 * Explores every reachable set, adding one statement at a time.
 * @param visit called with each honest member's statements, by iteration
 */
export function exploreStatements(
	setting: StatementSetting,
	visit?: (signed: readonly (readonly Own[])[]) => void,
): StatementSets {
	const { members, corrupt, iterations, rules = RULES } = setting;
	const quorum = quorumOf(setting);
	const weights = Array.from({ length: iterations }, (_, i) => OWNS.length ** i);
	const perMember = OWNS.length ** iterations;
	const seen = new Set<number>([0]);
	const stack: number[] = [0];
	const certificates = new Set<string>();
	let violation: string | undefined;
	while (stack.length > 0 && violation === undefined) {
		let rest = stack.pop() as number;
		const codes = Array.from({ length: members - corrupt }, () => {
			const code = rest % perMember;
			rest = Math.floor(rest / perMember);
			return code;
		});
		const signed = codes.map((code) =>
			weights.map((weight) => OWNS[Math.floor(code / weight) % OWNS.length] as Own),
		);
		visit?.(signed);
		const layers = weights.map((_, i) =>
			layerOf(
				signed.map((own) => own[i] as Own),
				corrupt,
				quorum,
			),
		);
		certificates.add(describe(layers));
		violation = violationOf(layers);
		const proven = provenBy(layers);
		for (const [member, code] of codes.entries()) {
			// Members are interchangeable, so only the first of those in equal states acts.
			if (codes.indexOf(code) !== member) continue;
			for (const [i, weight] of weights.entries()) {
				const here = signed[member]?.[i] as Own;
				for (const then of additions(rules, here, proven, i)) {
					const changed = codes.with(member, code + (then - digitOf(here)) * weight).sort((x, y) => x - y);
					const state = changed.reduceRight((sum, one) => sum * perMember + one, 0);
					if (seen.has(state)) continue;
					seen.add(state);
					stack.push(state);
				}
			}
		}
	}
	return { states: seen.size, certificates, violation };
}

/** Returns every combination that one member can legally sign in an iteration. */
export function reachableOwns(rules: Rules, proven: Proven, iteration: number): Own[] {
	const found = new Set([digitOf(NOTHING_SIGNED)]);
	for (const digit of found)
		for (const next of additions(rules, OWNS[digit] as Own, proven, iteration)) found.add(next);
	return [...found].map((digit) => OWNS[digit] as Own);
}

/** Every choice of `count` elements, with repetition, regardless of order. */
export function* combinations<T>(from: readonly T[], count: number, first = 0): Generator<T[]> {
	if (count === 0) {
		yield [];
		return;
	}
	for (let next = first; next < from.length; next++)
		for (const rest of combinations(from, count - 1, next)) yield [from[next] as T, ...rest];
}

/** Describes the votes that the rules allow after these iterations, which is all that they ask of the past. */
export function votableAfter(rules: Rules, layers: readonly Layer[]): string {
	const proven = provenBy(layers);
	const may = VALUES.map((value) =>
		[true, false].map((judged) => rules.mayVote(NOTHING_SIGNED, proven, layers.length, value, () => judged)),
	);
	return JSON.stringify(may);
}

/**
 * Explores one iteration at a time and keeps only certificates, which scales to more members and iterations.
 * Every run can be sorted by iteration: a rule depends only on earlier certificates and its own iteration's
 * statements, and a statement restricts only its signer. The result must match that of
 * {@link exploreStatements}.
 */
export function exploreByIteration(setting: StatementSetting): StatementSets {
	const { members, corrupt, iterations, rules = RULES } = setting;
	const quorum = quorumOf(setting);
	const remembered = new Map<string, readonly Layer[]>();
	let states = 0;
	/** Returns the next iteration's certificates for each way that the honest members can sign in it. */
	const next = (layers: readonly Layer[]): readonly Layer[] => {
		const key = votableAfter(rules, layers);
		const earlier = remembered.get(key);
		if (earlier !== undefined) return earlier;
		const found = new Map<string, Layer>();
		for (const assumed of NOTARIZATIONS) {
			const proven = provenBy([...layers, { notarized: assumed, skipped: false, final: [] }]);
			for (const owns of combinations(reachableOwns(rules, proven, layers.length), members - corrupt)) {
				states++;
				const layer = layerOf(owns, corrupt, quorum);
				// A value can be finalized only if this iteration's votes notarize it.
				if (assumed.every((value) => layer.notarized.includes(value))) found.set(describe([layer]), layer);
			}
		}
		remembered.set(key, [...found.values()]);
		return [...found.values()];
	};
	const certificates = new Set<string>();
	let violation: string | undefined;
	const visit = (layers: readonly Layer[]): void => {
		if (layers.length < iterations) for (const layer of next(layers)) visit([...layers, layer]);
		else {
			certificates.add(describe(layers));
			violation ??= violationOf(layers);
		}
	};
	visit([]);
	return { states, certificates, violation };
}
