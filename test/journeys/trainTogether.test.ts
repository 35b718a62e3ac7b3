/** Three dealers learn to price diamonds, without showing each other their sales. */
import { expect, it } from "vitest";
import type { Budget, Predictions } from "../../node/index.ts";
import { approveJob, foundFederation, registerParts } from "./federation.ts";
import references from "./references.json" with { type: "json" };
import { rSquared } from "./scores.ts";
import { columnOf, holdOut, readTable } from "./tables.ts";
import { JOURNEY_TIMEOUT_MS } from "./terminal.ts";

const SCHEMA = `
name: diamonds
label: { kind: number, column: price, bounds: [0, 20000] }
features:
  scale: symmetric
  columns:
    carat: { kind: number, bounds: [0, 5] }
    cut: { kind: category, values: [Fair, Good, Very Good, Premium, Ideal] }
    color: { kind: category, values: [D, E, F, G, H, I, J] }
    clarity: { kind: category, values: [I1, SI2, SI1, VS2, VS1, VVS2, VVS1, IF] }
    depth: { kind: number, bounds: [40, 80] }
    table: { kind: number, bounds: [40, 100] }
    x: { kind: number, bounds: [0, 12] }
    y: { kind: number, bounds: [0, 12] }
    z: { kind: number, bounds: [0, 8] }
ignore: [rownames]
`;

it("founds a federation, trains and predicts", { timeout: JOURNEY_TIMEOUT_MS }, async () => {
	const { training, heldOut } = holdOut(readTable("diamonds"));
	const members = await foundFederation();
	const [founder, ...others] = members;
	await registerParts(members, "diamonds", training, SCHEMA);

	const [, job] = await Promise.all([
		founder.run("train --data diamonds --federation --epsilon 2"),
		approveJob(others),
	]);
	expect(founder.read("model/model-card.md")).toContain("carat");

	const [first, second] = await Promise.all(
		others.map(async (member) => {
			await member.run(`job watch ${job}`);
			member.write("new.csv", heldOut);
			return (await member.json<Predictions>(`model predict ${job} new.csv`)).outputs.flat();
		}),
	);
	const prices = columnOf(heldOut, "price").map(Number);
	expect(first).toHaveLength(prices.length);
	expect(second).toEqual(first);
	// The command chooses explainable boosting, which must beat a linear model without noise on the pooled records.
	expect(rSquared(prices, first!)).toBeGreaterThan(references.diamonds.rSquared);

	for (const member of members) {
		const { budgets } = await member.json<{ budgets: Budget[] }>("budget show");
		expect(budgets[0]?.epsilonSpent).toBeGreaterThan(1.8);
		expect(budgets[0]?.epsilonSpent).toBeLessThanOrEqual(2);
	}
	await Promise.all(members.map((member) => member.stop()));
});
