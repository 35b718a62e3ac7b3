import { expect, it } from "vitest";
import { generateIdentitySeed, type PeerId, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { Decision, type DecisionMessage, Pace, type PaceOptions } from "#protocols/decision/index.ts";

/** One member whose leader is silent, and what it says in ten minutes. */
function lonely(options: Partial<PaceOptions>) {
	const keys = Array.from({ length: 4 }, () => signingKeyFromSeed(generateIdentitySeed()));
	const members = keys.map(({ peer }) => peer).sort();
	const self = keys.find(({ peer }) => peer === members[3])!;
	const decision = new Decision({
		self,
		slot: { scope: "ab".repeat(32), subject: "test", instance: "1" },
		electorate: { members, corruption: 0 },
		leaderOf: (iteration) => members[iteration % 4] as PeerId,
		isAcceptable: () => true,
		offer: () => undefined,
	});
	const pace = new Pace({
		pauseMs: 100,
		isOver: (elapsedMs, factor) => elapsedMs >= 1000 * factor,
		...options,
	});
	const said: { atMs: number; to: readonly PeerId[]; message: DecisionMessage }[] = [];
	for (let atMs = 0; atMs < 600_000; atMs += 250)
		pace.tick(
			decision,
			{
				persist: () => {},
				fault: () => {},
				send: (to, message) => said.push({ atMs, to, message }),
			},
			atMs,
		);
	const skippedAtMs = said.find(({ message }) =>
		message.statements.some(({ statement }) => statement.kind === "skip"),
	)?.atMs;
	return { members, said, skippedAtMs };
}

// Spec: CON-5
it("keeps the patience that a member had learned before a restart", () => {
	expect(lonely({}).skippedAtMs).toBe(1000);
	expect(lonely({ lostBefore: 3 }).skippedAtMs).toBe(8000);
});

// Spec: CON-9
it("repeats to the leaders in turn, or to whom its owner names", () => {
	const { members, said } = lonely({});
	const told = new Set(said.flatMap(({ to }) => to));
	expect(told).toEqual(new Set(members.slice(0, 3)));
	const third = members[2] as PeerId;
	const repeated = lonely({ passesOnTo: () => [third] }).said.filter(({ message }) => message.asks);
	expect(repeated.length).toBeGreaterThan(10);
	expect(repeated.every(({ to }) => to.length === 1 && to[0] === third)).toBe(true);
});
