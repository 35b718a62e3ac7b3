import { expect, test } from "vitest";
import type { RoundReport } from "../../testnet/eventFeed.ts";
import { slowly } from "../../testnet/pacing.ts";

/** Rounds that take no time, up to round 4. */
function instantRounds(phaseTimeoutMs: number) {
	const steps: string[] = [];
	const over = Promise.withResolvers<void>();
	const peers = ["coordinator", "a", "b", "killed"];
	const daemons = peers.map((peer) => ({
		peer,
		running: peer !== "killed",
		suspend: () => {
			steps.push(`hold ${peer}`);
			return () => void steps.push(`free ${peer}`);
		},
	}));
	const report = (round: number) => ({ round, coordinator: "coordinator", survivors: peers }) as RoundReport;
	const rounds = {
		latest: report(2),
		slowed: new Set<number>(),
		reached: async (round: number) => {
			if (round > 4) {
				over.resolve();
				throw new Error("no round is left");
			}
			rounds.latest = report(round);
			return rounds.latest;
		},
	};
	return { steps, over: over.promise, paced: { daemons, rounds, phaseTimeoutMs } };
}

test("participants are held in turn, one in each round, but not the coordinator or who returns", async () => {
	const { steps, over, paced } = instantRounds(4);
	await slowly(paced, () => over);
	expect(steps).toEqual(["hold a", "free a", "hold b", "free b", "hold a", "free a"]);
	expect([...paced.rounds.slowed]).toEqual([3, 4, 5, 6]);
});

test("nobody stays held when the return fails", async () => {
	const { steps, paced } = instantRounds(60_000);
	await expect(slowly(paced, () => Promise.reject(new Error("no start")))).rejects.toThrow("no start");
	await new Promise(setImmediate);
	expect(steps).toEqual(["hold a", "free a"]);
});
