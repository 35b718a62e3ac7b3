/**
 * Simulates consensus when members are online only in pairs, an hour at a time, so that no quorum ever meets
 * and statements must be relayed.
 */
import { Pace } from "#protocols/decision/index.ts";
import { seededRandomForTests } from "../seededRandom.ts";
import { Contest, type ContestMember } from "./contest.ts";

const HOUR_MS = 3_600_000;

export interface Encounters {
	readonly decided: boolean;
	readonly days: number;
	readonly iterations: number;
}

/**
 * The first `corruption` leaders are corrupt and silent. Timeouts use wall-clock time, whether or not a
 * member is online.
 */
export function decideInPairs(
	members: number,
	corruption: number,
	seed: number,
	patienceHours: number,
): Encounters {
	const corrupt = Array.from({ length: corruption }, (_, place) => place);
	const contest = new Contest({ members, corruption, corrupt, seed });
	const random = seededRandomForTests(seed);
	const { honest } = contest;
	const isOver = (elapsedMs: number, factor: number) => elapsedMs >= patienceHours * HOUR_MS * factor;
	const paces = new Map(honest.map((member) => [member, new Pace({ pauseMs: 0, isOver })]));
	const pick = () => honest[Math.floor(random() * honest.length)] as ContestMember;
	const isDone = () => honest.every(({ decision }) => decision.value !== undefined);
	let hour = 0;
	for (; hour < 24 * 365 * 3 && !isDone(); hour++) {
		const pair = [pick(), pick()];
		const underWay: (() => void)[] = [];
		contest.onSend = ({ from, to, message }) => {
			if (pair.includes(to) && pair.some(({ key }) => key.peer === from))
				underWay.push(() => contest.act(to, (decision, out) => decision.receive(from, message, out)));
		};
		const nowMs = hour * HOUR_MS;
		const peers = pair.map(({ key }) => key.peer);
		for (const member of pair) {
			contest.act(member, (decision, out) => paces.get(member)?.tick(decision, out, nowMs));
			contest.act(member, (decision, out) => decision.repeat(out, peers));
			for (let next = underWay.shift(); next !== undefined; next = underWay.shift()) next();
		}
	}
	const iterations = 1 + Math.max(...honest.map(({ decision }) => decision.iteration));
	return { decided: isDone(), days: hour / 24, iterations };
}
