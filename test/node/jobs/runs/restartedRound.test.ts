/** Peers can have a round start twice. With correlated noise, that must not begin a new history. */
import { expect, test } from "vitest";
import { charter, keys } from "../judging.ts";
import { correlatedSite, ROUNDS } from "./correlatedSite.ts";

async function spentBy(rules: object, computedTwice: boolean, sendsFirst: boolean) {
	const { compute, send, finish } = await correlatedSite(charter(rules, keys.slice(0, 3)));
	for (let round = 0; round < ROUNDS; round++) {
		const first = await compute(round);
		if (!computedTwice || sendsFirst) await send(round, first);
		if (computedTwice) await send(round, await compute(round));
	}
	return await finish();
}

test.each([
	["control", {}, false, false],
	["sums of two, first vector sent", { minimumSurvivorFraction: 0.6 }, true, true],
	["default charter, second vector sent", {}, true, false],
])("correlated noise stays within epsilon 4 without a restart: %s", async (_, rules, twice, sendsFirst) => {
	const spent = await spentBy(rules, twice, sendsFirst);
	expect(spent).toBeLessThanOrEqual(4.001);
});
