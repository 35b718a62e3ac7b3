import { expect, it } from "vitest";
import { decodeOffers, encodeOffers } from "#protocols/offers/offerList.ts";
import { asDescription, MAX_DESCRIPTION_LENGTH } from "#src/data/features/descriptions.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { described } from "#src/jobs/keys/describedRecords.ts";

function schemaWith(about: object) {
	return registeredSchemaShape.parse({
		name: "visits",
		label: { kind: "class", column: "ill", classes: ["no", "yes"], ...about },
		features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 120], ...about } } },
	});
}
const [plain, withTexts] = [schemaWith({}), schemaWith({ description: "At the first visit" })];

it("leaves descriptions out of a job", () => {
	expect(described({ data: { set: "visits", description: withTexts } }).data.description).toEqual(plain);
});

it("offers a schema with its descriptions", () => {
	const offers = decodeOffers(encodeOffers(new Map([["visits", withTexts]])));
	expect(offers.get("visits")).toEqual(withTexts);
});

it("takes one printable line of limited length", () => {
	const longest = "a".repeat(MAX_DESCRIPTION_LENGTH);
	expect(() => schemaWith({ description: longest })).not.toThrow();
	for (const description of [`${longest}a`, "", "two\nlines", "a\u202eb"])
		expect(() => schemaWith({ description })).toThrow();
});

it("makes any label a description", () => {
	const almost = "a".repeat(MAX_DESCRIPTION_LENGTH - 2);
	expect([" two\r\nlines\u202e", " ", `${almost}😀b`].map(asDescription)).toEqual([
		"two lines",
		undefined,
		`${almost}…`,
	]);
});
