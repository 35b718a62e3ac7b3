import { describe, expect, it } from "vitest";
import {
	anyReading,
	compareProtocols,
	parseOpenJob,
	protocolOf,
	quickestProtocol,
} from "#src/catalog/protocolChoice.ts";
import { measured, secondsOf } from "#src/jobs/effort.ts";

const link = { roundTripMs: 40, megabitsPerSecond: 100 };
const circumstances = (participants: number, corruption = 0) => ({
	who: { participants, corruption, minimumSurvivors: participants },
	link,
	records: 1000,
	description: undefined,
});
const program = (choice: object, rest: object = {}) => ({
	name: "largest",
	technique: "secure_mpc",
	data: { set: "breast-cancer" },
	program: choice,
	privacy: { mechanism: "none" },
	...rest,
});
const psi = (rest: object = {}) => ({
	name: "common",
	technique: "psi",
	data: { set: "patients" },
	privacy: { mechanism: "none" },
	...rest,
});

describe("a job file", () => {
	it("leaves the choice by saying so, or by saying nothing where nothing was allowed before", () => {
		const file = (job: object) => parseOpenJob(JSON.stringify(job), "job.yaml");
		expect(file(program({ name: "largest_site" })).protocol).toBe("automatic");
		expect(file(program({ name: "sum", column: "area_mean", bounds: [0, 1] })).protocol).toBe("automatic");
		expect(file(psi({ protocol: "automatic" })).protocol).toBe("automatic");
		expect(file(psi()).protocol).toBe("x25519");
		expect(protocolOf({ technique: "federated_learning" })).toBeUndefined();
		expect(protocolOf({})).toBeUndefined();
	});

	it("may name a trainer alone: the node that proposes the job knows the rest", () => {
		const job = {
			name: "wards",
			technique: "federated_learning",
			data: { set: "wards" },
			model: { kind: "trainer", name: "ward-cnn" },
			training: { rounds: 3 },
			privacy: { mechanism: "none" },
		};
		const file = (more: object) => parseOpenJob(JSON.stringify({ ...job, ...more }, null, 1), "job.yaml");
		expect(file({}).model).toEqual(job.model);
		expect(() => file({ training: { rounds: 0 } })).toThrow(/^job\.yaml:\d+:\d+: training\.rounds/);
		expect(() => file({ model: { ...job.model, code: "ab" } })).toThrow(/model/);
	});

	it("is refused where no protocol can read it, saying why of each", () => {
		const file = (job: object) => () => parseOpenJob(JSON.stringify(job, null, 1), "job.yaml");
		expect(file(program({ name: "quantile" }))).toThrow(
			/as secret_sharing: job\.yaml:\d+:\d+: program\.name/,
		);
		expect(file(psi({ protocol: "automatic", key: 1 }))).toThrow(/^job\.yaml:\d+:\d+: key: unknown key/);
		expect(() => anyReading({ technique: "federated_learning" }, undefined, 2)).toThrow(/one protocol/);
		const published = psi({ protocol: "published_set", data: { set: "patients", publishedBy: "a" } });
		expect(() => anyReading(published, undefined, 2)).toThrow(/published_set is not part of the comparison/);
	});

	it("is read as a protocol has it that is for as many organizations", () => {
		const read = (participants: number) =>
			anyReading(psi({ protocol: "automatic" }), undefined, participants) as { protocol?: string };
		expect(read(2).protocol).toBe("x25519");
		expect(read(3).protocol).toBe("shares_of_zero");
		expect(anyReading(psi({ protocol: "multi_party" }), undefined, 3)).toEqual(read(3));
		const counted = psi({ protocol: "automatic", results: { kind: "count" } });
		expect(() => anyReading(counted, undefined, 3)).toThrow(
			/as x25519: Protocol x25519 compares at most 2 organizations/,
		);
	});
});

describe("the choice of a protocol", () => {
	it("is between those that can carry the job out, the quickest one first", async () => {
		const by = [{ column: "area_mean", edges: [100, 500, 1000, 2500] }];
		const estimates = await compareProtocols(program({ name: "largest_groups", by }), circumstances(3));
		expect(estimates.map(({ protocol }) => protocol).sort()).toEqual(["garbled_circuits", "secret_sharing"]);
		const [first, second] = estimates as readonly { seconds: number; rounds: number; bytes: number }[];
		expect(first!.seconds).toBeLessThan(second!.seconds);
		for (const { rounds, bytes } of [first!, second!]) {
			expect(rounds).toBeGreaterThan(2);
			expect(bytes).toBeGreaterThan(1000);
		}
		// Messages take nearly all of the time there.
		expect(await quickestProtocol(program({ name: "largest_groups", by }), circumstances(3))).toBe(
			"garbled_circuits",
		);
	});

	it("falls to the only one without measuring anything, and names the reasons where there is none", async () => {
		const job = program({ name: "largest_site" });
		expect(await quickestProtocol(job, circumstances(5))).toBe("secret_sharing");
		await expect(quickestProtocol(job, circumstances(5, 3))).rejects.toThrow(
			/secret_sharing: .* tolerates 2.*\ngarbled_circuits: .*two or three/,
		);
		// Who may cheat is found out by one of them alone.
		expect(await quickestProtocol(psi(), circumstances(2, 1))).toBe("ristretto255");
		expect(await quickestProtocol(psi({ results: { kind: "count" } }), circumstances(2))).toBe("x25519");
	});

	it("measures again what could not be measured", async () => {
		let tries = 0;
		const take = () => {
			tries += 1;
			if (tries === 1) throw new Error("no memory");
			return tries;
		};
		await expect(measured({ name: "fails once", take })).rejects.toThrow("no memory");
		expect(await measured({ name: "fails once", take })).toBe(3);
		expect(await measured({ name: "fails once", take })).toBe(3);
	});

	it("adds up work, messages one after another, and what is sent", () => {
		expect(secondsOf({ cpuSeconds: 1, rounds: 10, bytes: 12_500_000 }, link)).toBeCloseTo(1 + 0.2 + 1);
	});
});
