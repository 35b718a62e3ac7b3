/**
 * A node stores a person's approval of a flagged study as one key for each finding of the local trial. If a key changes,
 * stored approvals no longer cover its finding, and later studies wait for a person again.
 *
 * @module-tag core
 */
import { expect, it } from "vitest";
import { nameJob } from "../../src/techniques/study/contract/trialNames.ts";
import type { FindingFacts } from "../../src/techniques/study/trial/facts.ts";
import type { OtherJob } from "../../src/techniques/study/trial/question.ts";
import { deriveFindingKey } from "../../src/techniques/study/trial/reviews.ts";
import { jobOf, type Study, schemaOf, type Table, tryOn } from "../src/techniques/study/trial/trying.ts";

const RANKS = Array.from({ length: 100 }, (_, row) => row);
const TABLE = {
	rank: RANKS,
	age: RANKS.map((row) => 40 + ((row * 13) % 31)),
	dose: RANKS.map((row) => (row === 7 ? 900 : (row * 17) % 23)),
	y: RANKS.map((row) => (row * 37) % 11),
};
const COHORT = {
	...TABLE,
	gaps: RANKS.map((row) => (row === 99 ? null : (row * 7) % 19)),
	arm: RANKS.map((row) => "abc"[row % 3]!),
	died: RANKS.map((row) => row % 2),
};
const PERSONS = { ...TABLE, id: RANKS.map((row) => Math.floor(row / 2)) };

const glm = (formula: string, where?: string) => ({ kind: "glm", formula, where });
const table = (where?: string) => ({ kind: "table_one", columns: ["age"], where });
const cox = (formula: string, horizon?: number) => ({
	kind: "cox",
	formula: `Surv(rank, died) ~ ${formula}`,
	horizon,
});
const TITLE = nameJob("old", "0123456789abcdef");
const earlierStudy = {
	title: TITLE,
	isAccepted: true,
	study: jobOf(schemaOf(TABLE), { analyses: [glm("y ~ age")] }),
};
const earlierQuery = {
	title: TITLE,
	isAccepted: true,
	description: jobOf(schemaOf(TABLE), { analyses: [table()], where: "rank > 0" }).data.description,
	columns: ["age"],
};

const CASES: Record<string, Study & { records?: Table; others?: OtherJob[] }> = {
	"a small set": { analyses: [glm("y ~ age", "rank < 2")] },
	"two near sets": { analyses: [glm("y ~ age"), glm("y ~ age", "rank > 0")] },
	"two near columns of tables": { analyses: [table(), table("rank > 0")] },
	"overlapping sets": {
		analyses: [glm("y ~ age"), glm("y ~ age", "rank < 50"), glm("y ~ age", "rank > 50")],
	},
	"a near copy": { analyses: [glm("y ~ I(rank > 40)"), glm("y ~ I(rank > 41)")] },
	"a nearly constant value": { analyses: [glm("y ~ I(rank > 98)")] },
	"a high leverage": { analyses: [glm("y ~ dose")] },
	"a high leverage among few records": { analyses: [glm("y ~ dose", "rank < 30")] },
	"a high leverage of many terms": {
		records: COHORT,
		analyses: [
			glm("y ~ I(5 * (rank == 7) + 3 * age + rank + 5 * gaps + 50 * died) + age + rank + gaps + died"),
		],
	},
	"a named analysis with several conditions": {
		where: "rank < 90",
		analyses: [{ ...glm("y ~ age"), name: "few", where: ["age >\n0", `rank in (${"0, ".repeat(40)}1)`] }],
	},
	"each person's last row": {
		records: PERSONS,
		analyses: [{ ...glm("y ~ age", "rank < 4"), onePerPerson: { last: "rank" } }],
	},
	"a difference partly of missing values": {
		records: COHORT,
		analyses: [glm("y ~ age"), glm("y ~ gaps", "rank > 0")],
	},
	"a level": { records: COHORT, analyses: [{ ...table(), by: "arm" }, table("arm == 'b' and rank > 1")] },
	"the rest of a group": {
		records: COHORT,
		analyses: [glm("y ~ died"), glm("y ~ age", "died == 0 and rank > 0")],
	},
	"an imputed model": { records: COHORT, analyses: [{ ...glm("y ~ gaps", "rank > 96"), impute: true }] },
	"two horizons": { records: COHORT, analyses: [cox("age", 50), cox("age", 52)] },
	strata: { records: COHORT, analyses: [cox("age + strata(died)"), glm("y ~ I(died + (rank == 2))")] },
	"an earlier study": { others: [earlierStudy], analyses: [glm("y ~ age", "rank > 0")] },
	"an earlier query": { others: [earlierQuery], analyses: [table()] },
};

/** Release 0.4.0 computed these. */
const KEYS: Record<string, string[]> = {
	"a small set": ["fsA83jHMsAKH+5UpM05cM5"],
	"two near sets": ["/B+y6n61FEym45Dtr+O9nK"],
	"two near columns of tables": ["HietOudqOKPCCTVeVcqYMh"],
	"overlapping sets": ["wldbl/YIPcfi73O2/L57F0"],
	"a near copy": ["bage3ivhmwO9tBhTjbLuM8"],
	"a nearly constant value": ["eVpPiEhIFCfdwiGez9Dmvc"],
	"a high leverage": ["94ToBRF2NjWzXb/aRvi856"],
	"a high leverage among few records": ["IgLB0jzoj3IFhRnYJ0/yLS"],
	"a high leverage of many terms": ["G+c1+1FDFRZa6o0pU4SHF8"],
	"a named analysis with several conditions": ["ksQYlb05l5OQPchSpRHlM/"],
	"each person's last row": ["POFBXjPaEgjflsr2+LbPGs"],
	"a difference partly of missing values": ["xrzuANnQig6OWNjN8x1oK7"],
	"a level": ["NMQImen2L8+QRUqPBsWbPD"],
	"the rest of a group": ["YfmRXYOBj4DLh89OBoF0Fe"],
	"an imputed model": ["gcwwAh+a22qchHUpKV23Sw", "BVEcXfu70RzZjZ35ceNSK+"],
	"two horizons": ["hDFDSYmTpetkuA3X/fOwLp"],
	strata: ["qbo/Hd7AVnKb3qV5P/nzoQ", "tDAu5LmKT93Oc8uvkxDiWI"],
	"an earlier study": ["K1IGbprwghNoviFJaPaMlz"],
	"an earlier query": ["zG9w7B4fUTfT6rLOA7ScK1"],
};

it.each(Object.keys(CASES))("the findings of %s keep the keys of stored approvals", async (name) => {
	const { records = TABLE, others, ...keys } = CASES[name]!;
	const study = { ...jobOf(schemaOf(records), keys), revision: 4 as const };
	const { findingKeys, findings } = await tryOn(records, study, others);
	const advice = `Stored approvals would no longer cover these findings. Restore their facts: ${findings.join(" ")}`;
	expect(findingKeys, advice).toEqual(KEYS[name]);
});

it("a finding that release 0.4.0 lacked gets a key from its code and facts", () => {
	const deriveKey = (facts: object) => deriveFindingKey(facts as FindingFacts);
	const facts = { code: "later", units: { count: 2, hasPersons: false }, share: 0.5 };
	const reordered = { share: 0.5, units: { hasPersons: false, count: 2 }, code: "later", absent: undefined };
	expect(deriveKey(reordered)).toBe(deriveKey(facts));

	const changes = [{}, { code: "other" }, { share: 0.25 }, { units: { count: 3, hasPersons: false } }];
	expect(new Set(changes.map((change) => deriveKey({ ...facts, ...change }))).size).toBe(changes.length);
});
