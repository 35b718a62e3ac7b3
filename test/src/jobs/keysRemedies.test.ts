/** Mistakes in the keys for individual organizations, and the changes that their messages ask for. */
import { describe } from "vitest";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { buildParticipation, followRemedies } from "../catalog/remedyCases.ts";

const [FIRST, SECOND, THIRD, FOURTH] = [1, 2, 3, 4].map(
	(seed) => signingKeyFromSeed(new Uint8Array(32).fill(seed)).peer,
);
const INTERSECTION = {
	name: "common",
	technique: "psi",
	data: { set: "visits", from: [FIRST, SECOND, THIRD] },
	protocol: "multi_party",
	who: buildParticipation(4, { corruption: 0, minimumSurvivors: 4 }),
	results: { kind: "records" },
	privacy: { mechanism: "none" },
};
const WHERE = { where: "age > 50" };
const LONG = WHERE.where.padEnd(6000);

describe("remedies for data.at", { tags: "slow" }, () =>
	followRemedies(INTERSECTION, [
		{
			name: "an organization that contributes no records",
			mistake: { [`data.at.${FOURTH}`]: WHERE },
			says: "Add it to data.from, or remove it here.",
			remedies: [{ "data.from": [FIRST, SECOND, THIRD, FOURTH] }, { [`data.at.${FOURTH}`]: undefined }],
		},
		{
			name: "a key that also applies to all",
			mistake: { "data.where": "age > 18", [`data.at.${FIRST}`]: WHERE },
			says: "data.where already applies to this organization. Remove one of them.",
			remedies: [{ "data.where": undefined }, { [`data.at.${FIRST}`]: undefined }],
		},
		{
			name: "expressions that are too long",
			mistake: {
				"data.derive.old.expression": LONG,
				"data.derive.older.expression": LONG,
				[`data.at.${FIRST}.where`]: LONG,
			},
			says: "Use fewer or shorter ones.",
			remedies: [{ "data.derive.older": undefined }, { [`data.at.${FIRST}`]: WHERE }],
		},
	]),
);
