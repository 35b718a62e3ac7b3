import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { median, quantile } from "../../bench/bench.ts";
import { figuresOf, type Line } from "../../bench/daemons/round.ts";

const RUNNER = fileURLToPath(new URL("../../bench/run.ts", import.meta.url));

interface Ended {
	readonly code: number;
	readonly stdout: string;
	readonly stderr: string;
}

function bench(...args: string[]): Promise<Ended> {
	return new Promise((resolve) => {
		execFile(process.execPath, [RUNNER, ...args], (error, stdout, stderr) =>
			resolve({
				code: typeof error?.code === "number" ? error.code : error === null ? 0 : 1,
				stdout,
				stderr,
			}),
		);
	});
}

async function report(...args: string[]) {
	const { code, stdout, stderr } = await bench(...args, "--json");
	expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
	const parsed = JSON.parse(stdout);
	expect(parsed).toMatchObject({
		bench: args[0],
		date: expect.stringMatching(/^\d{4}-\d\d-\d\dT/),
		machine: { cpu: expect.any(String), cores: expect.any(Number), memoryGiB: expect.any(Number) },
		versions: { node: process.versions.node },
		loadBefore: [expect.any(Number), expect.any(Number), expect.any(Number)],
		loadAfter: [expect.any(Number), expect.any(Number), expect.any(Number)],
	});
	expect(parsed).toHaveProperty("commit");
	for (const { rows } of parsed.tables) {
		for (const row of rows) {
			// JSON turns what is not a number into null.
			for (const cell of Object.values(row)) expect(cell).not.toBeNull();
		}
	}
	return parsed;
}

describe("a benchmark", { tags: "slow" }, () => {
	test("heterogeneity compares common and personal models, mean and worst site", {
		tags: "slow",
	}, async () => {
		const small = ["--alpha", "1", "--sites", "3", "--records", "400", "--rounds", "2", "--seeds", "1"];
		const { tables } = await report("heterogeneity", "--methods", "FedAvg,FedPer", ...small);
		expect(tables[0].rows).toMatchObject([
			{ method: "FedAvg", "alpha 1: mean %": expect.stringMatching(/^\d+\.\d \(0\.0\)$/) },
			{ method: "FedPer", "alpha 1: worst %": expect.stringMatching(/^\d+\.\d \(0\.0\)$/) },
		]);
	});

	test("plan carries jobs out under each protocol that they may have", { tags: "slow" }, async () => {
		const { tables } = await report("plan", "--keys", "20", "--groups", "2", "--roundTrips", "40");
		expect(tables[0].rows).toHaveLength(5);
		// With so long between messages, who sends few is the quickest.
		expect(tables[1].rows).toEqual([{ jobs: 5, right: 5 }]);
	});

	test("psi finds the half of the keys that is common", { tags: "slow" }, async () => {
		const { tables } = await report("psi", "--keys", "40", "--many", "20", "--enough", "20");
		expect(tables.map(({ rows }: { rows: unknown[] }) => rows)).toMatchObject([
			[{ keys: 40, common: 20 }],
			[{ keys: 40, common: 20 }],
			[{ keys: 20, common: 10 }],
			Array.from({ length: 3 }, () => expect.objectContaining({ keys: 20, found: 10 })),
		]);
	});

	test("mpc compares multiplications on shares, and single operations", { tags: "slow" }, async () => {
		const small = ["--parties", "3", "--products", "100", "--many", "5", "--delay-ms", "0"];
		const { tables } = await report("mpc", ...small, "--python", "no-such-python");
		expect(tables[0].rows).toMatchObject([
			{ parties: 3, engine: "Althing, unchecked", bytes: 32, rounds: 1 },
			{ parties: 3, engine: "Althing, checked" },
			{ parties: 3, engine: "MPyC: not installed here" },
			{ parties: 3, engine: "MP-SPDZ shamir, unchecked", "CPU us": 0.45 },
			{ parties: 3, engine: "MP-SPDZ malicious-shamir, checked" },
		]);
		expect(tables[1].rows[0]["rounds a step"]).toBeLessThanOrEqual(12);
		expect(tables[2].rows).toMatchObject([{ parties: 5, "share, p61": expect.any(Number) }]);
		expect(tables[3].rows).toMatchObject([{ parties: 5, rounds: expect.any(Number) }]);
	});

	test("registration measures a table beside DuckDB", { tags: "slow" }, async () => {
		const { tables } = await report("registration", "--rows", "1000", "--file", "dmy", "--id", "person");
		expect(tables[0].rows).toMatchObject([
			{ Rows: "1,000", Id: "person", Ratio: expect.stringMatching(/^\d/) },
		]);
	});

	test("secagg measures each cohort with and without dropout", { tags: "slow" }, async () => {
		const { tables } = await report(
			"secagg",
			"--participants",
			"5",
			"--parameters",
			"50",
			"--dropout",
			"0,0.2",
		);
		expect(tables[0].rows).toMatchObject([
			{ participants: 5, dropout: 0, survivors: 5, naiveBytes: 200 },
			{ participants: 5, dropout: 0.2, survivors: 4, naiveBytes: 200 },
		]);
		for (const row of tables[0].rows) {
			expect(row.cpuSecondsInAll).toBeGreaterThan(0);
			// 50 values of 24 bits are the least that a participant can send.
			expect(row.bytesSent).toBeGreaterThan(150);
			expect(row.coordinatorBytesReceived).toBeGreaterThan(150 * (row.survivors - 1));
		}
		const [fast, slow] = tables.at(-1).rows;
		expect(fast).toMatchObject({ megabits: 1000, "within 30 s": "yes" });
		// Seven exchanges with the coordinator, and its opening.
		expect(fast.delays).toBeGreaterThanOrEqual(15);
		expect(slow.linkSeconds).toBeCloseTo(10 * fast.linkSeconds, 2);
	});

	test("compression measures bytes beside accuracy", { tags: "slow" }, async () => {
		const { tables } = await report("compression", "--data", "digits-8x8, epsilon 8", "--seeds", "1");
		const [whole, ...compressed] = tables[0].rows;
		expect(whole).toMatchObject({ compression: "none", "times fewer": 1 });
		for (const row of compressed) {
			expect(row["KB up"]).toBeLessThan(whole["KB up"]);
			expect(Number(row["accuracy %"])).toBeGreaterThan(50);
		}
	});
});

describe("bench", () => {
	test("prints a table for people by default", { tags: "slow" }, async () => {
		const { code, stdout } = await bench(
			"secagg",
			"--participants",
			"3",
			"--parameters",
			"5",
			"--dropout",
			"0",
		);
		expect(code).toBe(0);
		for (const part of ["machine ", "commit ", "versions ", "cpuSecondsPerParticipant"])
			expect(stdout).toContain(part);
	});

	test.each([
		["an unknown benchmark", ["nothing"], "there are secagg, "],
		["an unknown option", ["secagg", "--colour", "3"], "--participants"],
		["a value that is no number", ["secagg", "--participants", "5,x"], "--participants takes numbers"],
		["more rounds than go undisturbed", ["round", "--rounds", "20"], "--rounds is below 20"],
		["an empty list", ["secagg", "--participants", ""], "--participants takes numbers"],
	])("%s is refused with what is allowed", { tags: "slow" }, async (_, args, hint) => {
		const { code, stdout, stderr } = await bench(...args);
		expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
		expect(stderr).toContain(hint);
	});
});

test("quantiles are by nearest rank", () => {
	const values = [5, 1, 4, 2, 3];
	expect([median(values), quantile(values, 0.99), quantile(values, 0), quantile([], 0.5)]).toEqual([
		3,
		5,
		1,
		Number.NaN,
	]);
});

describe("a testnet's figures", () => {
	const lines: Line[] = [
		...[0.5, 9, 0.7].map((seconds, i) => ({
			event: "round",
			seconds,
			cpuSecondsPerParticipant: 0.1 * (i + 1),
			bytesSentPerParticipant: 1000 + i,
			bytesReceivedPerParticipant: 2000 + i,
		})),
		{ event: "job.retry" },
		{
			event: "summary",
			ok: true,
			parameters: 650,
			secondsToFirstRound: 6,
			perRound: { naiveBytes: 2002 },
		},
	];

	test("medians of the rounds, and the slowest one", () => {
		expect(figuresOf(lines)).toEqual({
			rounds: 3,
			parameters: 650,
			secondsToFirstRound: 6,
			secondsPerRound: 0.7,
			slowestRoundSeconds: 9,
			cpuSecondsPerParticipant: 0.2,
			bytesSent: 1001,
			bytesReceived: 2001,
			naiveBytes: 2002,
			sentOverNaive: 0.5,
			retries: 1,
		});
	});

	test.each<[string, Line[], string]>([
		["problems", [{ event: "summary", ok: false, problems: ["two models"] }], "two models"],
		["a failure", [{ event: "failed", message: "a port is taken" }], "a port is taken"],
		["nothing", [], "without a summary"],
	])("%s are refused", (_, ended, why) => {
		expect(() => figuresOf([...lines.slice(0, 3), ...ended])).toThrow(why);
	});
});
