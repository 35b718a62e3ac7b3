/** A data scientist has a CSV file, and neither a node nor a schema. */
import { expect, it } from "vitest";
import type { Budget, Predictions } from "../../node/index.ts";
import references from "./references.json" with { type: "json" };
import { auc, meanSquaredError } from "./scores.ts";
import { columnOf, holdOut, readTable } from "./tables.ts";
import { JOURNEY_TIMEOUT_MS, Terminal } from "./terminal.ts";

it("trains alone on a raw file, and predicts", { timeout: JOURNEY_TIMEOUT_MS }, async () => {
	const { training, heldOut } = holdOut(readTable("nassCDS"));
	const scientist = new Terminal();
	scientist.write("crashes.csv", training);
	scientist.write("new.csv", heldOut);

	// The columns `dead` and `airbag` hold their own names. The severity of the injury would give the label away.
	const printed = await scientist.run("train crashes.csv --label dead --epsilon 3 --ignore injSeverity");
	expect(printed).toMatch(/Left out .*rownames, caseid/);
	expect(scientist.read("model/model-card.md")).toContain("seatbelt");

	await scientist.start();
	const suggested = /`althing (model predict \w+) FILE`/.exec(printed)![1];
	const { names, outputs } = await scientist.json<Predictions>(`${suggested} new.csv`);
	const risks = outputs.map((row) => row[names!.indexOf("dead")]!);
	const died = columnOf(heldOut, "dead").map((cell) => Number(cell === "dead"));
	expect(risks).toHaveLength(died.length);
	expect(auc(died, risks)).toBeGreaterThan(references.nassCDS.auc - 0.03);
	// The same risk for everybody would score 1.2 times the reference.
	expect(meanSquaredError(died, risks)).toBeLessThan(references.nassCDS.brier * 1.17);

	const { budgets } = await scientist.json<{ budgets: Budget[] }>("budget show");
	expect(budgets[0]?.epsilonSpent).toBeGreaterThan(2.5);
	expect(budgets[0]?.epsilonSpent).toBeLessThanOrEqual(3);
	await scientist.stop();
});
