/** A model's input file is read like the latest delivery of its dataset. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { deliveryViews, detailOf } from "#node/data/datasetViews.ts";
import { chooseInputFormats } from "#node/models/inputFormats.ts";
import { Site } from "./site.ts";

const columns = { weight: { kind: "number", bounds: [0, 1000] } };
const description = { name: "weights", label: { kind: "none" }, features: { scale: "unit", columns } };
const POUNDS = { weight: { factor: 0.4536 } };

const site = new Site();
beforeAll(async () => {
	await site.start();
	await site.add("weights", { path: await site.write("kg.csv", "weight\n60\n70\n"), description });
	await site.extend("weights", { path: await site.write("lb.csv", "weight\n150\n180\n"), mapping: POUNDS });
}, 120_000);
afterAll(() => site.end());

function choose(file: string, isForOperator = true) {
	const registered = site.datasets.require("weights");
	const deliveries = deliveryViews(registered, site.budgets.ledger);
	const dataset = detailOf(registered, { jobs: [], deliveries, isForOperator });
	const warnings: string[] = [];
	const { mapping } = chooseInputFormats(
		{ schema: registered.description, dataset },
		{ path: site.path(file), stated: {}, mapping: undefined },
		(warning) => warnings.push(warning),
	);
	return { mapping, warnings };
}

it("converts a new file as the latest delivery, and the registered file as before", () => {
	expect(choose("new.csv")).toEqual({
		mapping: POUNDS,
		warnings: [expect.stringContaining("latest delivery")],
	});
	expect(choose("kg.csv")).toEqual({ mapping: undefined, warnings: [] });
});

it("does not ignore that mapping for a role that may not read it", () => {
	expect(() => choose("new.csv", false)).toThrow(/only the operator can read/);
});
