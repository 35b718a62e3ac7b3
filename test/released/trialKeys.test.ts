/**
 * A node stores a person's approval of a flagged study as digests of the sentences that the local trial showed. If one
 * is reworded, stored approvals no longer cover it, and later studies wait for a person again.
 *
 * @module-tag core
 */
import { expect, it } from "vitest";
import { jobOf, schemaOf, tryOn } from "../src/techniques/study/trial/trying.ts";

const RANKS = Array.from({ length: 100 }, (_, row) => row);
const TABLE = {
	rank: RANKS,
	age: RANKS.map((row) => 40 + ((row * 13) % 31)),
	dose: RANKS.map((row) => (row === 7 ? 900 : (row * 17) % 23)),
	y: RANKS.map((row) => (row * 37) % 11),
};

const glm = (formula: string, where?: string) => ({ kind: "glm", formula, where });
const table = (where?: string) => ({ kind: "table_one", columns: ["age"], where });

// Release 0.4.0 computed these keys.
it.each([
	["a small set", "fsA83jHMsAKH+5UpM05cM5", [glm("y ~ age", "rank < 2")]],
	["two near sets", "/B+y6n61FEym45Dtr+O9nK", [glm("y ~ age"), glm("y ~ age", "rank > 0")]],
	["two near columns of tables", "HietOudqOKPCCTVeVcqYMh", [table(), table("rank > 0")]],
	[
		"overlapping sets",
		"wldbl/YIPcfi73O2/L57F0",
		[glm("y ~ age"), glm("y ~ age", "rank < 50"), glm("y ~ age", "rank > 50")],
	],
	["a near copy", "bage3ivhmwO9tBhTjbLuM8", [glm("y ~ I(rank > 40)"), glm("y ~ I(rank > 41)")]],
	["a nearly constant value", "eVpPiEhIFCfdwiGez9Dmvc", [glm("y ~ I(rank > 98)")]],
	["a high leverage", "94ToBRF2NjWzXb/aRvi856", [glm("y ~ dose")]],
])("the finding of %s keeps the key of stored approvals", async (_, key, analyses) => {
	const study = { ...jobOf(schemaOf(TABLE), { analyses }), revision: 4 as const };
	const { findingKeys, findings } = await tryOn(TABLE, study);
	const advice = `Stored approvals would no longer cover this finding. Restore its wording: ${findings.join(" ")}`;
	expect(findingKeys, advice).toEqual([key]);
});
