/** Organizations that add up under encryption, on one thread. */
import { beforeAll, expect, it, vi } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { CommonFactor } from "#crypto/homomorphic/commonFactor.ts";
import { integerOf } from "#crypto/homomorphic/residues.ts";
import { openSum } from "#crypto/homomorphic/sharedKey.ts";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { parseAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { encryptingHost } from "#src/techniques/homomorphic/host.ts";
import { ownPart } from "#src/techniques/homomorphic/sums/ownPart.ts";
import { SumParty } from "#src/techniques/homomorphic/sums/party.ts";
import { planSums } from "#src/techniques/homomorphic/sums/plan.ts";
import { type ResolvedSumsJob, SUMMED_PROGRAMS } from "#src/techniques/homomorphic/sums/specification.ts";
import { encryptedSums } from "#src/techniques/homomorphic/sums/technique.ts";
import type { ComputingHost, Turn } from "#src/techniques/mpc/execution/host.ts";
import { resultOf } from "#src/techniques/mpc/plan.ts";
import { readResult } from "#src/techniques/mpc/result.ts";
import { programOf } from "#src/techniques/mpc/specification.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { secureMpc } from "#src/techniques/mpc/technique.ts";
import { runInTheClear } from "../../mpc/inTheClear.ts";
import { peopleRecords, population } from "../../queries/recordsForTests.ts";

const PARTIES = 3;
const age = { column: "age", bounds: [0, 100] };
const income = { column: "income", bounds: [0, 1e4] };
const by = [{ column: "group", categories: ["a", "b", "c"] }];
const CHOICES: Readonly<Record<string, object>> = {
	sum: age,
	mean: age,
	variance: age,
	histogram: { by },
	group_by: { by, ...age },
	quantiles: age,
	correlation: { columns: [age, income] },
	survival: { time: "age", until: 500, event: { column: "group", equals: "a" }, by: by[0] },
	linear_regression: { target: income, features: [age] },
};

beforeAll(() => {
	// They are a lot of work; sharedKey.test.ts and encryptedRun.test.ts have them.
	vi.spyOn(CommonFactor.prototype, "prove").mockReturnValue(new Uint8Array());
	vi.spyOn(CommonFactor.prototype, "check").mockReturnValue();
});

function circuitOf(name: string) {
	const program = SUMMED_PROGRAMS.find((one) => one.name === name)!;
	const choice = program.schema.parse({ name, ...CHOICES[name] });
	const stage = new StageCircuit(program.field, { parties: PARTIES, contributors: PARTIES, isPrivate: true });
	program.write(stage, choice, {} as never);
	return stage.build();
}

/** Of each party, numbers of either sign for every input that the circuit asks it for. */
function inputsFor(circuit: ReturnType<typeof circuitOf>) {
	return Array.from({ length: PARTIES }, (_, party) =>
		Object.fromEntries(
			circuit.instructions.flatMap((one, register) =>
				one.op === "input" && one.party === party
					? [
							[
								one.name,
								Float64Array.from(
									{ length: circuit.lengths[register]! },
									(_, i) => (((i + party) * 7919) % 2e6) - 1e6,
								),
							],
						]
					: [],
			),
		),
	);
}

function expectedOf(circuit: ReturnType<typeof circuitOf>, inputs: ReturnType<typeof inputsFor>) {
	const whole = inputs.map((own) =>
		Object.fromEntries(Object.entries(own).map(([name, values]) => [name, Array.from(values, BigInt)])),
	);
	return runInTheClear(circuit, { inputs: whole }).outputs;
}

it("adds up what every program that is offered needs", () => {
	expect(SUMMED_PROGRAMS.map(({ name }) => name).sort()).toEqual(Object.keys(CHOICES).sort());
	for (const name of Object.keys(CHOICES)) {
		const circuit = circuitOf(name);
		const inputs = inputsFor(circuit);
		const parts = inputs.map((own, party) => ownPart(circuit, party, own));
		for (const [output, expected] of Object.entries(expectedOf(circuit, inputs as never)))
			expect(expected.map((_, i) => parts.reduce((sum, part) => sum + part.get(output)![i]!, 0n))).toEqual(
				expected,
			);
	}
});

type Change = (message: Uint8Array, turn: number) => Uint8Array;

async function together(circuit: ReturnType<typeof circuitOf>, change: Change = (message) => message) {
	const parties = Array.from({ length: PARTIES }, (_, party) => new SumParty(circuit, party, 128));
	return computed(parties, inputsFor(circuit), change);
}

async function computed(
	parties: readonly ComputingHost[],
	inputs: readonly Readonly<Record<string, Float64Array>>[],
	change: Change = (message) => message,
) {
	const session = randomBytes(32);
	let turns: Turn[] = [];
	for (const party of parties) turns.push(await party.begin(0, session));
	for (let count = 0; turns[0]?.kind !== "computed";) {
		if (turns[0]?.kind === "inputs") {
			turns = await Promise.all(parties.map((party, place) => party.share(inputs[place]!)));
			continue;
		}
		const said = turns.map((turn, place) => {
			const message = (turn as Extract<Turn, { kind: "speak" }>).messages[0]!;
			return place === 2 ? change(message, count) : message;
		});
		count++;
		turns = await Promise.all(parties.map((party) => party.hear(said)));
	}
	const last = turns as Extract<Turn, { kind: "computed" }>[];
	expect(last.map(({ common }) => common)).toEqual(parties.map(() => last[0]!.common));
	return { parties, inputs, states: last.map(({ state }) => state) };
}

function exactJob(changes: Readonly<Record<string, unknown>> = {}): ResolvedSumsJob {
	const file = {
		name: "ages",
		technique: "homomorphic_encryption",
		data: { set: "breast-cancer" },
		program: { name: "mean", ...age, minimumRecords: 1 },
		privacy: { mechanism: "none" },
		...changes,
	};
	return resolveSpecification(parseAnyJob(JSON.stringify(file), "job.yaml")) as ResolvedSumsJob;
}

const among = (participants: number) => ({ participants, corruption: 0, minimumSurvivors: participants });

it("tells exact results where nothing is promised", { tags: "slow", timeout: 60_000 }, async () => {
	const people = population(90);
	const spec = exactJob();
	const plan = planSums(spec, among(PARTIES));
	const setting = { spec, parties: PARTIES, threshold: plan.threshold };
	const hosts = Array.from({ length: PARTIES }, (_, party) => encryptingHost({ ...setting, party }));
	const inputs = hosts.map((_, place) => {
		const records = peopleRecords(people.slice(30 * place, 30 * place + 30));
		return programOf(spec).inputs(spec.program, records, [], spec.data.description);
	});
	const { states } = await computed(hosts, inputs);
	const disclosed = hosts.map((host, place) => host.disclose(0, states[place]!)[0]!);
	const opened = await hosts[0]!.open(0, states[0], disclosed);
	expect(resultOf(spec, plan, ["a", "b", "c"], [opened])).toMatchObject({
		mean: expect.closeTo(people.reduce((sum, { age }) => sum + age, 0) / 90, 3),
		records: 90,
	});
});

it("refuses jobs that would tell more than a sum of many", () => {
	const invalid = (message: RegExp) =>
		expect.objectContaining({ code: "job.invalid", message: expect.stringMatching(message) });
	expect(() => exactJob({ program: { name: "mean", ...age } })).toThrow(invalid(/minimumRecords: 1/));
	expect(() => exactJob({ program: { name: "quantiles", ...age, minimumRecords: 1 } })).toThrow(
		invalid(/Use differential privacy/),
	);
	expect(() => exactJob({ program: { name: "perceptron" } })).toThrow(
		expect.objectContaining({
			code: "job.invalid_file",
			facts: expect.objectContaining({ key: "program.name" }),
		}),
	);
	const few = expect.objectContaining({ code: "job.too_few_parties" });
	expect(() => planSums(exactJob(), among(2))).toThrow(few);
	expect(() => planSums(exactJob(), among(1))).toThrow(few);
	const [first, second, analyst] = Array.from(
		{ length: 3 },
		() => signingKeyFromSeed(generateIdentitySeed()).peer,
	);
	const data = { set: "breast-cancer", from: [first, second] };
	expect(() => planSums(exactJob({ data }), among(3))).toThrow(few);
	expect(planSums(exactJob({ data, results: { to: [analyst] } }), among(3))).toMatchObject({
		contributors: 2,
	});
	const privacy = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 };
	expect(planSums(exactJob({ privacy }), among(2)).stage.noise).toHaveLength(2);
});

it("opens the sum alone, in several ciphertexts where one is too small", async () => {
	const circuit = circuitOf("survival");
	const { parties, inputs, states } = await together(circuit);
	// No key outlives its attempt.
	expect(Object.keys(decodeCanonical(states[0]!, states[0]!.length) as object).sort()).toEqual([
		"parts",
		"sums",
	]);
	for (const party of parties) expect(() => party.share({})).toThrow(/the sum restarts/);
	const disclosed = parties.map((party, place) => party.disclose(0, states[place]!)[1]!);
	const open = (received: readonly Uint8Array[]) => parties[1]!.open(0, states[1]!, received);
	expect(readResult(await open(disclosed))).toEqual(expectedOf(circuit, inputs as never));
	await expect(open([...disclosed.slice(0, 2), disclosed[0]!])).rejects.toThrow(
		expect.objectContaining({ code: "encryption.noise_exhausted" }),
	);
	await expect(open([...disclosed.slice(0, 2), randomBytes(99)])).rejects.toThrow(
		expect.objectContaining({
			code: "encryption.malformed",
			facts: expect.objectContaining({ places: [2] }),
		}),
	);
}, 60_000);

it("decrypts the same plaintext however the total is split among the organizations", async () => {
	const circuit = circuitOf("sum");
	const decrypted = async (summands: readonly number[]) => {
		const parties = summands.map((_, party) => new SumParty(circuit, party, 128));
		const { states } = await computed(
			parties,
			summands.map((value) => ({ deviations: Float64Array.of(value) })),
		);
		const kept = states.map(
			(state) => decodeCanonical(state, state.length) as Record<"sums" | "parts", Uint8Array[]>,
		);
		return openSum(
			128,
			kept[0]!.sums[0]!,
			kept.map(({ parts }) => parts[0]!),
		);
	};
	const total = 2 ** 47;
	const expected = await decrypted([total, 0, 0]);
	expect(integerOf(expected)).toBe(BigInt(total));
	// Negative summands, and carries at every bit.
	expect(await decrypted([total + 2 ** 52, -1, 1 - 2 ** 52])).toEqual(expected);
	expect(await decrypted([2 ** 46 - 1, 2 ** 46 - 1, 2])).toEqual(expected);
}, 60_000);

it("reads the state of a completed job that an earlier version stored", () => {
	const old = encodeCanonical({ sums: [], parts: [], encoding: "residues", circuit: new Uint8Array(32) });
	expect(new SumParty(circuitOf("sum"), 0, 128).disclose(0, old)).toHaveLength(PARTIES);
});

it("does not share a plan with secret sharing", () => {
	const [spec, who] = [exactJob(), among(PARTIES)];
	const plan = planSums(spec, who);
	expect(encryptedSums.jobPlan(spec, who, plan).hash).not.toEqual(secureMpc.jobPlan(spec, who, plan).hash);
});

it("names who sends another key or other numbers than it announced, or what is none", async () => {
	const circuit = circuitOf("sum");
	const named = (code: string) =>
		expect.objectContaining({ code, facts: expect.objectContaining({ places: [2] }) });
	for (const turn of [0, 4]) {
		const changed: Change = (message, count) => (count === turn ? randomBytes(message.length) : message);
		await expect(together(circuit, changed)).rejects.toThrow(named("encryption.changed"));
	}
	// Whoever reports another key may have been sent another part by a third party.
	const otherKey: Change = (message, count) => (count === 2 ? randomBytes(message.length) : message);
	await expect(together(circuit, otherKey)).rejects.toThrow(
		expect.objectContaining({ facts: { places: [] } }),
	);
	const party = new SumParty(circuit, 0, 128);
	await expect(party.begin(0, randomBytes(32))).resolves.toMatchObject({ kind: "speak" });
	expect(() => party.share({})).toThrow(expect.objectContaining({ code: "encryption.interrupted" }));
	expect(() => party.disclose(0, encodeCanonical({ sums: [] }))).toThrow(
		expect.objectContaining({ code: "mpc.lost_state" }),
	);
}, 60_000);
