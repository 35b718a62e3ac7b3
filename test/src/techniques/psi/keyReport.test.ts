import { expect, it } from "vitest";
import { comparedKeysSchema } from "#src/data/keys/keyForms.ts";
import { reportOnKeys } from "#src/techniques/psi/report/keyReport.ts";
import { areUsable } from "#src/techniques/psi/report/outcomes.ts";

async function* inOneBlock(keys: readonly string[]): AsyncIterable<readonly string[]> {
	yield keys;
}
const report = (keys: readonly string[], forms: object = {}, withExamples = true) =>
	reportOnKeys(inOneBlock(keys), { forms: comparedKeysSchema.parse(forms), withExamples });

const KEYS = ["101.0", "102.0", "101", "101", "Zoë-7", "NA", "", "1.10101E+17", "M\ufffdller"];

it("counts each outcome and the keys that normalization merges, with examples", async () => {
	const found = await report(KEYS);
	expect(found).toMatchObject({
		records: 9,
		readable: 5,
		missing: 2,
		shortened: 1,
		unreadable: 1,
		merged: 1,
	});
	expect(found.mergedExamples).toEqual([["101.0", "101"]]);
	expect(found.fields[0]?.shapes[0]).toEqual({
		outcome: "readable",
		records: 2,
		written: "101.0",
		read: "101",
	});
});

it("has only shapes where examples are not allowed", async () => {
	const found = await report([...KEYS, "कमल 😀"], {}, false);
	const texts = found.fields[0]!.shapes.flatMap(({ written, read = "" }) => [written, read]);
	expect(texts).toEqual(expect.arrayContaining(["999.9", "999", "Aa-9"]));
	expect(texts.join("")).toMatch(/^[Aa9.+ -]*$/);
	expect(found.mergedExamples).toEqual([]);
});

it("counts a record as readable if it has one pass, and still reports a field that is never read", async () => {
	const forms = { separator: ";", fields: [{ kind: "id" }, { kind: "date" }], passes: [["id"], ["date"]] };
	expect(await report(["1;3-Apr-80", "2;4-Apr-80", "NA;"], forms)).toMatchObject({
		readable: 2,
		missing: 1,
		fields: [
			{ name: "id", readable: 2 },
			{ name: "date", unreadable: 2, missing: 1 },
		],
		isUsable: false,
	});
});

it.each([
	[10, 89, 0, true],
	[10, 90, 0, false],
	[1, 0, 99, true],
	[0, 0, 99, false],
])(
	"with %i readable, %i shortened and %i missing keys, usable is %s",
	async (readable, shortened, missing, isUsable) => {
		const keys = [
			...Array(missing).fill("NA"),
			...Array(shortened).fill("1.1E+17"),
			...Array(readable).fill("7"),
		];
		expect(await areUsable(inOneBlock(keys), comparedKeysSchema.parse({}))).toBe(isUsable);
		expect((await report(keys)).isUsable).toBe(isUsable);
	},
);

it("says when it has looked for merged keys among the first ones only", { tags: "slow" }, async () => {
	const found = await report([...Array.from({ length: 250_001 }, (_, i) => `${i}`), "5.0"]);
	expect(found).toMatchObject({ merged: 1, mergedAmong: 250_000 });
});

const kinds = (...names: string[]) => names.map((kind) => ({ kind }));

it.each<[string, object, string[]]>([
	["101", {}, []],
	["123-45-6789", {}, []],
	["030 123456", {}, ["psi.digit_groups"]],
	["Ann;1.12.1975", {}, ["psi.digit_groups"]],
	["30 123456", { fields: kinds("digits") }, []],
	["00123", {}, ["psi.leading_zeros"]],
	["00123", { fields: [{ kind: "text", ignoreLeadingZeros: true }] }, []],
	["1.12.1975", { fields: kinds("date") }, []],
	["12/31/1975", { fields: kinds("date") }, ["psi.unreadable_field"]],
	["Ann\u001fLee\u001f19751201", {}, ["psi.single_pass"]],
	["7", { fields: kinds("date"), passes: [["date.year"]] }, ["psi.unreadable_field", "psi.low_recall"]],
	["7\u001f8", { fields: kinds("id", "id"), passes: [["id", "id_2"]] }, ["psi.low_recall"]],
	["7\u001f8", { fields: kinds("id", "id"), passes: [["id"], ["id_2"]] }, []],
])("warns of what may lose matches of the key %j under %j", async (key, forms, codes) => {
	expect((await report([key], forms)).warnings.map(({ code }) => code)).toEqual(codes);
});
