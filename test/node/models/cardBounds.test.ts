/** Bounds that were measured with noise look like errors in the data, unless the card says what they are. */
import { expect, it } from "vitest";
import { writeMethods } from "#node/models/report/methods.ts";

const FEATURES = ["age clamped to [-512, 512]"];

/** Returns the part that follows the list of predictors. */
function findNote(modelKind: string, kind: string): unknown {
	const sources = [{ source: { kind }, field: "bounds", columns: ["age"] }];
	const data = { description: "Patients.", label: "died", features: FEATURES, sources };
	const card = { modelKind, task: "binary", data, privacy: [], federation: { members: 1 } };
	const parts = writeMethods({ card } as never, true);
	return parts[parts.findIndex((part) => Object(part).items === FEATURES) + 1];
}

it("explains noisy bounds directly below the predictors", () => {
	expect(findNote("additive", "measured")).toMatch(
		/^The bounds of age are noisy estimates .* clipping bounds/,
	);
});

it.each([
	["additive", "declared"],
	["boosted_splines", "measured"],
	["trainer", "measured"],
])("adds nothing for a model of kind %s with %s bounds", (modelKind, kind) => {
	expect(findNote(modelKind, kind)).toMatchObject({ kind: "heading" });
});
