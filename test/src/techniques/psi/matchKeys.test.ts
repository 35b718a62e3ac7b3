/** Multi-pass matching: its passes, its one-to-one links, and the error rates that docs/explanation/psi.md states. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { linkedLists, measureLinkage, SKIPS_FEBRL } from "#bench/linkage/febrl.ts";
import { COMMON_NAMES, similarRates } from "#bench/linkage/similarRates.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { comparedKeys, comparedKeysSchema, keysSchema } from "#src/data/keys/keyForms.ts";
import { maximumKeysQueried, type PsiJob } from "#src/techniques/psi/specification.ts";
import { sampleSize } from "#test/sampleSize.ts";

const kinds = (...names: string[]) => names.map((kind) => ({ kind }));
const PERSON = kinds("given_name", "family_name", "date");
const ADDRESS = kinds("house_number", "street", "postcode", "city");

function jobOf(keys: object, changes: object = {}): PsiJob {
	const data = { set: "people", maximumRecords: 1000 };
	const job = { name: "link", technique: "psi", data, keys, privacy: { mechanism: "none" }, ...changes };
	return resolveSpecification(checkAnyJob(job)) as PsiJob;
}

describe("passes", () => {
	it("give a record one key for each pass whose fields it has", () => {
		const passes = [
			["given_name", "date"],
			["family_name.sound", "given_name.initial", "date.year"],
			["family_name", "given_name"],
		];
		const forms = comparedKeysSchema.parse({ separator: ";", fields: PERSON, passes });
		const keysOf = (key: string) => comparedKeys(key, forms)?.map((one) => one.replaceAll("\u001f", " "));
		expect(keysOf("Zoë;Smith;19800403")).toEqual(["1 zoe 1980-04-03", "2 SM0 z 1980", "3 smith zoe"]);
		expect(keysOf("Zoë;Smith;NA")).toEqual(["3 smith zoe"]);
		expect(keysOf("NA;Smith;19800403")).toBeUndefined();
	});

	it("are derived into the signed job, and count in the key quota and the disclosure statement", () => {
		const job = jobOf({ fields: [...PERSON, ...ADDRESS], passes: "auto" });
		const passes = job.keys.passes as string[][];
		expect(passes[0]).toHaveLength(7);
		expect(resolveSpecification(checkAnyJob(job))).toEqual(job);
		expect(maximumKeysQueried(job)).toBe(1000 * passes.length);
		expect(disclosureOf(job).items.map(({ id }) => id)).toEqual(
			expect.arrayContaining(["agreeing_passes", "false_matches"]),
		);
	});

	it("that are derived never link the members of a household by name and address", () => {
		const { keys } = jobOf({ separator: ";", fields: [...PERSON, ...ADDRESS], passes: "auto" });
		const keysOf = (person: string) => new Set(comparedKeys(`${person};4;Elm Road;2602;Ainslie`, keys));
		expect(keysOf("Mary;Lee;1.2.1950").isDisjointFrom(keysOf("Mark;Lee;5.6.1950"))).toBe(true);
		expect(keysOf("Mary;Lee;1.2.1950").isDisjointFrom(keysOf("Mary;Wu;1.2.1950"))).toBe(false);
	});

	it.each([1, 1_000_000, 20_000_000])(
		"that are derived for %i records fit the limit on keys",
		(maximumRecords) => {
			const fields = [...PERSON, ...ADDRESS, ...kinds("given_name", "text", "digits", "category", "id")];
			const job = jobOf({ fields, passes: "auto" }, { data: { set: "people", maximumRecords } });
			expect(job.keys.passes?.length).toBeLessThanOrEqual(Math.min(64, 20_000_000 / maximumRecords));
			expect(() => checkAnyJob(job)).not.toThrow();
		},
	);

	it.each<[string, object, object?]>([
		['there is no field "surname"', { passes: [["surname"]] }],
		["write date or date.year or date.month_day", { passes: [["date.sound"]] }],
		["different name", { fields: [{ kind: "id", name: "date" }, { kind: "date" }] }],
		["cannot use kind similar", { fields: kinds("similar", "date") }],
		["at most 12 fields", { fields: Array(13).fill({ kind: "text" }) }],
		["64", { passes: Array(65).fill(["date"]) }],
		["once per pass", {}, { results: { kind: "count" } }],
		["one key for each record", {}, { protocol: "shares_of_zero" }],
		[
			"fewer steps or passes",
			{ passes: [["date"], ["given_name"]] },
			{ data: { set: "p", maximumRecords: 10_000_001 } },
		],
	])("are refused: %s", (message, keys, changes) => {
		expect(() => jobOf({ fields: PERSON, passes: "auto", ...keys }, changes)).toThrow(message);
	});

	it("are refused in jobs that join records", () => {
		expect(keysSchema.safeParse({ fields: PERSON, passes: "auto" }).success).toBe(false);
	});
});

describe("links", () => {
	const forms = comparedKeysSchema.parse({
		separator: ";",
		fields: kinds("text", "text", "text"),
		passes: [
			["text", "text_2"],
			["text", "text_3"],
			["text_2", "text_3"],
		],
	});
	const linksOf = async (a: string[], b: string[]) => {
		const [here, there] = await linkedLists([a, b], forms);
		return [...here]
			.flatMap(([match, records]) => (there.has(match) ? [`${records} to ${there.get(match)}`] : []))
			.sort();
	};

	it("take the best pass, leave out keys that two people share, and list equal records together", async () => {
		expect(await linksOf(["a;b;c"], ["x;b;c", "a;b;y"])).toEqual(["0 to 1"]);
		expect(await linksOf(["a;b;c"], ["a;b;x", "a;b;y"])).toEqual([]);
		expect(await linksOf(["a;b;c"], ["a;b;x", "a;b;c"])).toEqual(["0 to 1"]);
		expect(await linksOf(["a;b;c"], ["a;b;x", "A;B;X"])).toEqual(["0 to 0,1"]);
	});

	it("are the pairs that are each other's best by a key that is unique on both sides", async () => {
		const records = fc.uniqueArray(fc.stringMatching(/^[a-d];[a-d];[a-d]$/), { minLength: 1, maxLength: 10 });
		const PASSES = [
			[0, 2],
			[0, 4],
			[2, 4],
		];
		const bestOf = (record: string, own: string[], others: string[]) =>
			PASSES.flatMap((cells) => {
				const agrees = (other: string) => cells.every((cell) => other[cell] === record[cell]);
				return own.filter(agrees).length === 1 && others.filter(agrees).length === 1
					? [others.findIndex(agrees)]
					: [];
			})[0];
		await fc.assert(
			fc.property(records, records, async (a, b) => {
				const expected = a.flatMap((record, i) => {
					const j = bestOf(record, a, b);
					return j !== undefined && bestOf(b[j]!, b, a) === i ? [`${i} to ${j}`] : [];
				});
				expect(await linksOf(a, b)).toEqual(expected.sort());
			}),
			{ seed: 28, numRuns: sampleSize(40) },
		);
	});
});

describe("the documented error rates", () => {
	it.skipIf(SKIPS_FEBRL).each([
		[10, false, 0.998, 0],
		[10, true, 0.997, 1],
		[9, false, 0.969, 0],
		[9, true, 0.971, 2],
	])(
		"hold on FEBRL 4 with %i fields, half overlap %s",
		{ tags: ["slow", "python"], timeout: 60_000 },
		async (count, isPartial, recall, falseLinks) => {
			const measured = await measureLinkage({ fields: [...Array(count).keys()], isPartial });
			expect(measured).toMatchObject({ recall: expect.closeTo(recall, 3), falseLinks, oneSided: 0 });
		},
	);

	it.each([
		["given and family name", 0.966, 0.07],
		["given name", 0.875, 0.018],
		["family name", 0.969, 0.005],
	] as const)("hold for a similar %s", (field, found, confused) => {
		expect(similarRates(COMMON_NAMES[field])).toEqual({
			found: expect.closeTo(found, 3),
			confused: expect.closeTo(confused, 3),
		});
	});
});
