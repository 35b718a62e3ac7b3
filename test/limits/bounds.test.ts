/** The size limits of job files, participants, datasets and messages, exactly at their edge and one beyond. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { requireCapacity } from "../../node/data/publicSize.ts";
import { bytes, bytesUpTo } from "../../protocols/wire.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "../../src/catalog/techniques.ts";
import { catalog } from "../../src/data/catalog.ts";
import { groupsSchema as evaluatedGroups } from "../../src/techniques/evaluation/groups.ts";
import { otherCount } from "../../src/techniques/psi/alignment.ts";
import { queryReleaseSchema } from "../../src/techniques/queries/release.ts";
import { boundsSchema } from "../../src/techniques/queries/spec.ts";
import { requireReputable, requireValidatable } from "../../src/techniques/training/plan/robustnessPlan.ts";
import { planJob } from "../src/catalog/jobPlan.ts";
import { above } from "./edges.ts";

const description = { ...catalog.get("breast-cancer")!.description, key: "id" } as never;

/** A shipped job file with keys of its sections replaced. */
function job(name: string, sections: Record<string, object> = {}) {
	const file = parse(readFileSync(new URL(`../../configs/jobs/${name}.yaml`, import.meta.url), "utf8"));
	for (const [section, keys] of Object.entries(sections)) file[section] = { ...file[section], ...keys };
	return resolveSpecification(checkAnyJob(file), catalog.get(file.data.set)?.description ?? description);
}

const cells = (count: number) => ({
	column: "radius_mean",
	edges: Array.from({ length: count + 1 }, (_, i) => i),
});
const among = (participants: number, minimumSurvivors = participants, corruption = 0) => ({
	participants,
	minimumSurvivors,
	corruption,
});
const answers = (largest: number) => ({ kind: "count", answers: { least: 0, largest, step: 1 } });
const release = (...queries: object[]) => queryReleaseSchema.parse({ epsilon: 1, queries });

/** Throws the refusal of an organization with this many records, if there is one. */
function offer(spec: ReturnType<typeof job>, trainingRows: number, heldOutRows = 0) {
	const own = "description" in spec.data ? (spec.data.description as never) : description;
	const records = { trainingRows, heldOutRows, description: own, submitted: true, peer: "us" };
	const unfit = techniqueOf(spec).unfit(spec, records);
	if (unfit !== undefined) throw new Error(unfit.reason);
}

function nested(depth: number): unknown {
	return decodeCanonical(
		Uint8Array.from({ length: depth + 1 }, (_, i) => (i < depth ? 0x81 : 0)),
		100,
	);
}

type Edge = [
	limit: string,
	allowed: number,
	refused: number,
	refusal: RegExp,
	attempt: (value: number) => unknown,
];

const EDGES: Record<string, Edge[]> = {
	"a job file": [
		["MPC groups", 4096, 4097, /4096 groups/, (n) => job("mpc-histogram", { program: { by: [cells(n)] } })],
		["survival intervals", 511, 512, /512 intervals/, (until) => job("mpc-survival", { program: { until } })],
		[
			"the minimum of joined records",
			500,
			501,
			/must not exceed data.records/,
			(minimumRecords) => job("mpc-joined-correlation", { program: { minimumRecords } }),
		],
		[
			"cells of a contingency table",
			256,
			257,
			/65536 cells/,
			(n) => job("query-example", { query: { by: [cells(256), cells(n)] } }),
		],
		["evaluated groups", 64, 65, /64 groups/, (n) => evaluatedGroups.parse(cells(n))],
		["answers of a query", 65_535, 65_536, /65,536 answers/, (largest) => release(answers(largest))],
		[
			"answers of a release",
			65_533,
			65_534,
			/262144 candidate answers/,
			(largest) => release(...Array(3).fill(answers(65_535)), answers(1), answers(largest)),
		],
		["a column's bound", 3.5e38, above(3.5e38), /too large/, (bound) => boundsSchema.parse([-bound, 0])],
		["the width of bounds", 1e-300, 0, /must be below/, (bound) => boundsSchema.parse([0, bound])],
		[
			"bands of correlated noise",
			32,
			33,
			/privacy.bands/,
			(bands) => job("digits-correlated-noise", { privacy: { bands, minimumSeparation: 32 } }),
		],
		[
			"the adaptive noise ratio",
			0.9,
			above(0.9),
			/noiseRatio/,
			(noiseRatio) => job("digits-adaptive-noise", { privacy: { noiseRatio } }),
		],
		[
			"evaluations for adaptive noise",
			40,
			39,
			/at least 4 evaluations/,
			(rounds) => job("digits-adaptive-noise", { training: { rounds, evaluateEveryRounds: 10 } }),
		],
	],
	participants: [
		[
			"input validation",
			128,
			129,
			/128 contributors/,
			(n) => requireValidatable(job("digits-norm-bound") as never, among(n)),
		],
		[
			"a validated buffer",
			40,
			39,
			/raise it to 40/,
			(n) =>
				requireValidatable(
					{
						robustness: { mode: "norm_bound" },
						training: { schedule: "buffered" },
						aggregation: {},
					} as never,
					among(n, 32, 8),
				),
		],
		["reputation", 5, 4, /needs 5/, (n) => requireReputable(job("digits-reputation") as never, among(n, 2))],
		[
			"reputation, survivors",
			38,
			39,
			/may leave 38 of 40/,
			(survivors) => requireReputable(job("digits-reputation") as never, among(40, survivors)),
		],
		["two-party PSI", 2, 3, /at most 2 organizations/, (n) => traitsOf(job("psi", {})).requireSafe?.(n)],
		[
			"multi-party PSI",
			100,
			101,
			/at most 100 organizations/,
			(n) => traitsOf({ ...job("psi"), protocol: "shares_of_zero" } as never).requireSafe?.(n),
		],
		["a homomorphic sum, at least", 2, 1, /need 2 to 128/, (n) => planJob(job("encrypted-mean"), among(n))],
		[
			"a homomorphic sum, at most",
			128,
			129,
			/need 2 to 128/,
			(n) => planJob(job("encrypted-mean"), among(n)),
		],
		["vertical trees", 16, 17, /at most 16/, (n) => planJob(job("breast-cancer-vertical-trees"), among(n))],
		[
			"vertical learning",
			127,
			128,
			/at most 127/,
			(n) => planJob(job("breast-cancer-vertical"), among(n, 3)),
		],
	],
	"a dataset": [
		["records for PSI", 1_000_000, 1_000_001, /maximumRecords/, (rows) => offer(job("psi"), rows - 10, 10)],
		[
			"keys queried by PSI",
			500,
			501,
			/maximumKeysQueried/,
			(rows) => offer(job("psi", { data: { maximumKeysQueried: 500 } }), rows),
		],
		[
			"joined records, at least",
			500,
			499,
			/fewer records/,
			(rows) => offer(job("mpc-joined-correlation"), rows),
		],
		[
			"joined records, at most",
			1_000_000,
			1_000_001,
			/maximumRecords/,
			(rows) => offer(job("mpc-joined-correlation"), rows),
		],
		[
			"records for trees",
			5000,
			5001,
			/maximumRecordsPerSite/,
			(rows) => offer(job("spambase-boosted-trees", { data: { maximumRecordsPerSite: 5000 } }), rows),
		],
		[
			"records within a capacity",
			200,
			201,
			/capacity of 1000/,
			(heldOutRows) => requireCapacity({ trainingRows: 800, heldOutRows, capacity: 1000 } as never),
		],
		[
			"training records within a capacity",
			800,
			801,
			/capacity of 1000/,
			(trainingRows) => requireCapacity({ trainingRows, heldOutRows: 0, capacity: 1000 } as never),
		],
	],
	"a message": [
		[
			"bytes",
			1003,
			1002,
			/1002/,
			(maximumBytes) => decodeCanonical(encodeCanonical(new Uint8Array(1000)), maximumBytes),
		],
		["nesting", 32, 33, /32|deep/, nested],
		["a bounded byte string", 1000, 1001, /at most 1000/, (n) => bytesUpTo(1000).parse(new Uint8Array(n))],
		["a hash, at most", 32, 33, /32 bytes/, (n) => bytes(32).parse(new Uint8Array(n))],
		["a hash, at least", 32, 31, /32 bytes/, (n) => bytes(32).parse(new Uint8Array(n))],
	],
};

describe.each(Object.entries(EDGES))("the limits of %s", (_, edges) => {
	it.each(edges)("%s: allows %d and refuses %d", (_, allowed, refused, refusal, attempt) => {
		attempt(allowed);
		expect(() => attempt(refused)).toThrow(refusal);
	});
});

it("aligns from a vertical job's number of records up to its maximum", () => {
	const refusal = (records: number) =>
		otherCount("patients", records, { fewest: 500, maximumRecords: 900 } as never);
	expect([499, 500, 900, 901].map(refusal)).toEqual([
		expect.stringMatching(/fewer records/),
		undefined,
		undefined,
		expect.stringMatching(/more records/),
	]);
});
