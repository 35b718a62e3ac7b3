import { describe, expect, it } from "vitest";
import { markedCsv } from "#node/cli/jobs/mockReport.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { mockRows } from "#testnet/rehearsal/mockRows.ts";

const DATE = { kind: "date", bounds: ["2010-01-01", "2020-12-31"] };
const SCHEMA = registeredSchemaShape.parse({
	name: "stays",
	person: "patient",
	features: {
		scale: "symmetric",
		columns: {
			days: { kind: "number", bounds: [0, 100] },
			event: { kind: "number", bounds: [0, 1] },
			code: { kind: "number", bounds: [0, 1_000_000] },
			dose: { kind: "number", bounds: [0.5, 2.5], missing: 1 },
			smokes: { kind: "yes-no", yes: ["ja"], no: ["nein"] },
			arm: { kind: "category", values: ["a", "b", "c"] },
			admitted: DATE,
			left: DATE,
		},
	},
});

describe("mock rows", () => {
	it("fit the schema, with positive times, whole event codes and a few gaps", () => {
		const rows = mockRows(SCHEMA, 500, 0);
		const distinct = (name: string) => [...new Set(rows.get(name))].sort();
		expect(["event", "smokes", "arm"].map(distinct)).toEqual([
			["0", "1"],
			["ja", "nein"],
			["a", "b", "c"],
		]);
		expect(rows.get("days")!.every((days) => Number(days) > 0 && Number(days) <= 100)).toBe(true);
		expect(rows.get("dose")!.filter((dose) => dose === "").length).toBeCloseTo(25, -1.5);
		expect(distinct("patient")).toHaveLength(250);
		expect(
			new Set(mockRows(SCHEMA, 500, 1).get("patient")).isDisjointFrom(new Set(distinct("patient"))),
		).toBe(true);
	});

	it("have times of day, codes without a list, and numbers of every magnitude", () => {
		const columns = {
			came: { ...DATE, kind: "timestamp" },
			procedure: { kind: "category", values: [], codes: true },
			amount: { kind: "number", bounds: [0, 1e12], spacing: "logarithmic" },
		};
		const rows = mockRows(
			registeredSchemaShape.parse({ name: "rich", features: { scale: "unit", columns } }),
			500,
			0,
		);

		expect(rows.get("came")!.every((cell) => /^20[12]\d-\d\d-\d\dT\d\d:00$/.test(cell))).toBe(true);
		expect(new Set(rows.get("came")!.map((cell) => cell.slice(11))).size).toBe(24);
		expect(new Set(rows.get("procedure")).size).toBe(50);
		expect(rows.get("amount")!.filter((cell) => Number(cell) < 1e4).length).toBeGreaterThan(150);
	});

	it("fill a narrow cohort", () => {
		const where = "code = 4711 and dose between 1.2 and 1.3 and arm = 'c'";
		const rows = mockRows(effectiveSchema(SCHEMA, { where }, "statistics"), 300, 0);
		const [codes, doses, arms] = ["code", "dose", "arm"].map((name) => rows.get(name)!);
		const members = codes!.filter(
			(code, row) => code === "4711" && Math.abs(Number(doses![row]) - 1.25) < 0.0501 && arms![row] === "c",
		);
		expect(members.length).toBeGreaterThan(200);
		expect(members.length).toBeLessThan(300);
	});

	it("keep a derived duration within its bounds", () => {
		const derive = [{ name: "stay", expression: '"left" - admitted', bounds: [0, 365] as [number, number] }];
		const rows = mockRows(effectiveSchema(SCHEMA, { derive }, "statistics"), 200, 0);
		const stays = rows
			.get("left")!
			.map((left, row) => (Date.parse(left) - Date.parse(rows.get("admitted")![row]!)) / 864e5);
		expect(stays.filter((days) => days < 0 || days > 365)).toEqual([]);
	});
});

it("marks every row of a mock CSV report", () => {
	expect(markedCsv('a,b\r\n1,"x\r\n""y"""\r\n2,\r\n')).toBe('a,b,mock\r\n1,"x\r\n""y""",true\r\n2,,true\r\n');
});
