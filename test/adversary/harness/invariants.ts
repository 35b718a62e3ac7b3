/** The invariants that every run of every protocol must keep. */
import { inspect } from "node:util";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { isSame } from "./changes.ts";
import type { Case } from "./deviation.ts";
import type { Opening, Outcome, Run, Scenario, Target } from "./target.ts";

export interface Violation {
	readonly invariant:
		| "throws"
		| "agreement"
		| "truth"
		| "termination"
		| "liveness"
		| "blame"
		| "disclosure"
		| "refund"
		| "key"
		| "protocol";
	readonly detail: string;
}

type Honest = readonly (Outcome & { readonly index: number })[];

export interface Verdict {
	readonly violations: readonly Violation[];
	readonly opened: readonly Opening[];
	/** Whether an honest member has a result that was checked. */
	readonly hasResult: boolean;
}

export function judge<Message>(
	target: Target<Message>,
	scenario: Scenario<Message>,
	run: Run<Message>,
	{ cheaters, deviations }: Case,
	traffic: readonly Envelope<Message>[],
): Verdict {
	const honest = [...run.members.keys()]
		.filter((index) => !cheaters.includes(index))
		.map((index) => ({ ...run.outcome(index), index }));
	const opened = run.opened?.(traffic) ?? [];
	const violations = [
		...wrongResults(run, honest),
		...unfinished(scenario.guarantees, deviations.length > 0, honest),
		...wrongBlame(target, run, honest),
		...undisclosed(target.disclosure ?? {}, opened),
		...wrongRefunds(run.refunded?.() ?? [], opened),
		...changedKeys(honest),
		...(run.violations?.(traffic) ?? []).map((detail): Violation => ({ invariant: "protocol", detail })),
	];
	return { violations, opened, hasResult: honest.some(({ results }) => Object.keys(results).length > 0) };
}

function* wrongResults<Message>(run: Run<Message>, honest: Honest): Iterable<Violation> {
	const first = new Map<string, { index: number; result: unknown }>();
	for (const { index, results } of honest)
		for (const [name, result] of Object.entries(results)) {
			const other = first.get(name) ?? { index, result };
			first.set(name, other);
			if (!isSame(other.result, result))
				yield { invariant: "agreement", detail: `members ${other.index} and ${index} disagree on ${name}` };
			if (!run.isTrue(name, result as never, index)) {
				const shown = inspect(result, { breakLength: Number.POSITIVE_INFINITY, compact: true }).slice(0, 120);
				yield { invariant: "truth", detail: `member ${index} has a wrong ${name}: ${shown}` };
			}
		}
}

function* unfinished(
	guarantees: Scenario<unknown>["guarantees"],
	hasDeviated: boolean,
	honest: Honest,
): Iterable<Violation> {
	if (guarantees === "safety" && hasDeviated) return;
	const mayFail = guarantees === "end-only" || (guarantees === "end" && hasDeviated);
	for (const { index, state } of honest) {
		if (state === "running") yield { invariant: "termination", detail: `member ${index} has not ended` };
		if (state === "failed" && !mayFail)
			yield { invariant: "liveness", detail: `member ${index} ended without a result` };
	}
}

function* wrongBlame<Message>(
	{ suspicions = {} }: Target<Message>,
	run: Run<Message>,
	honest: Honest,
): Iterable<Violation> {
	for (const { index, blamed = [] } of honest) {
		const faults = run.simulation
			.faults(run.members[index] as PeerId)
			.filter(({ proof, code }) => proof || !(code in suspicions));
		for (const { peer, code } of [...faults, ...blamed.map((peer) => ({ peer, code: "its output" }))]) {
			const named = honest.find((other) => run.members[other.index] === peer);
			if (named !== undefined)
				yield { invariant: "blame", detail: `member ${index} blames honest member ${named.index} (${code})` };
		}
	}
}

function* undisclosed(
	disclosure: Readonly<Record<string, number>>,
	opened: readonly Opening[],
): Iterable<Violation> {
	for (const [item, group] of Map.groupBy(opened, ({ what, of }) =>
		of === undefined ? what : `${what} of ${of}`,
	)) {
		const count = new Set(group.map(({ value }) => value)).size;
		const allowed = disclosure[(group[0] as Opening).what] ?? 0;
		if (count > allowed)
			yield { invariant: "disclosure", detail: `${item}: ${count} opened, ${allowed} allowed` };
	}
}

function* wrongRefunds(refunded: readonly string[], opened: readonly Opening[]): Iterable<Violation> {
	for (const name of new Set(refunded))
		if (opened.some(({ of }) => of === name))
			yield { invariant: "refund", detail: `${name} was opened and is not charged` };
}

function* changedKeys(honest: Honest): Iterable<Violation> {
	const { size } = new Set(honest.flatMap(({ publicKeys = [] }) => publicKeys));
	if (size > 1) yield { invariant: "key", detail: `honest members adopted ${size} different public keys` };
}
