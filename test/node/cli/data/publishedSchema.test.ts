import { describe, expect, it, vi } from "vitest";
import { addToPublished, publishedSchema } from "#node/cli/data/publishedSchema.ts";
import { sourceColumns } from "#src/data/features/sourceColumns.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import { stubSession } from "../stubSession.ts";

const SCHEMA = {
	name: "s",
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 110] } } },
};

function sessionWith(schema: object, names = ["A", "B"]) {
	const members = names.map((organization, place) => ({ peer: `peer-${place}`, organization, known: true }));
	const holders = [
		{ peer: "peer-1", schema: { ...SCHEMA, name: "another member's" } },
		{ peer: "peer-0", schema },
	];
	return stubSession({
		"federation.show": () => ({ members }),
		"data.offers": () => ({ members, datasets: [{ name: "patients", holders }] }),
	}).session;
}

describe("a published schema", () => {
	it("is that of the member who is named", async () => {
		expect(await publishedSchema(sessionWith(SCHEMA), "patients", "A", undefined)).toEqual(SCHEMA);
		await expect(publishedSchema(sessionWith(SCHEMA), "patients", "C", 60)).rejects.toThrow(
			"The members are A, B.",
		);
		await expect(publishedSchema(sessionWith(SCHEMA, ["A", "A"]), "patients", "A", 60)).rejects.toMatchObject(
			{
				code: "federation.ambiguous_member",
			},
		);
	});

	it("needs the dataset's name, and the error lists the member's", async () => {
		await expect(publishedSchema(sessionWith(SCHEMA), "visits", "A", undefined)).rejects.toThrow(
			"A to publish visits (it publishes patients,",
		);
	});

	it.each([
		["a count", { name: "s", features: { scale: "unit", count: 3, bounds: [0, 1] } }],
		["columnOrder", { ...SCHEMA, columnOrder: ["age"] }],
		["V1", { name: "s", features: { scale: "unit", columns: { V1: SCHEMA.features.columns.age } } }],
	])("is refused if it would read columns by position: %s", async (_, positional) => {
		await expect(publishedSchema(sessionWith(positional), "patients", "A", undefined)).rejects.toMatchObject({
			code: "data.bad_description",
		});
	});
});

describe("a file with other columns than the published schema", () => {
	const mismatch =
		(...header: string[]) =>
		async () =>
			sourceColumns(registeredSchemaShape.parse(SCHEMA), header);

	it("is registered without the extra ones, which are named", async () => {
		const { session, printed } = stubSession({});
		const add = vi.fn().mockImplementationOnce(mismatch("age", "name")).mockResolvedValue("added");

		expect(await addToPublished(add, { mapping: { ignore: ["note"] } }, session.out)).toBe("added");

		expect(add).toHaveBeenLastCalledWith({ mapping: { ignore: ["note", "name"] } });
		expect(printed.join("")).toContain("no job can use them: name.");
	});

	it("is refused if it lacks one, with what to do", async () => {
		await expect(addToPublished(mismatch("Alter"), {}, stubSession({}).session.out)).rejects.toThrow(
			/--mapping FILE/,
		);
	});
});
