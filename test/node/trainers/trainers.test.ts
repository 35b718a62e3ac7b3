/** The node's side of a trainer: which code, which process, which records, and a job's rounds in a thread of their own. */

import { createHash } from "node:crypto";
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { AlthingError } from "#crypto/error.ts";
import { readHeld } from "#node/data/firstReading.ts";
import { PersonSketchBuilder } from "#node/data/overlap/personSketch.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { Approvals } from "#node/trainers/approvals.ts";
import { AttachedJobs, refusalOfTrainer } from "#node/trainers/attachedJobs.ts";
import { Attachments } from "#node/trainers/attachments.ts";
import { Bundles } from "#node/trainers/bundles.ts";
import { hashCode, removeCompiled } from "#node/trainers/codeFolder.ts";
import { HeldRecords } from "#node/trainers/heldRecords.ts";
import { otherKindError } from "#node/trainers/requirements.ts";
import { packMessage, unpackMessage } from "#node/trainers/trainerMessage.ts";
import { TrainerProcess } from "#node/trainers/trainerProcess.ts";
import { personHashes } from "#src/data/persons/personIds.ts";
import { exactItems } from "#src/jobs/disclosure.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { LocalContribution } from "#src/jobs/sumRounds.ts";
import { samplerDistanceOf } from "#src/privacy/kernel/draws.ts";
import { unseal } from "#src/privacy/kernel/sealing.ts";
import { trainingDisclosure } from "#src/techniques/training/disclosure.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { vectorOf } from "../../src/privacy/kernel/unpaid.ts";

const HASH = "ab".repeat(32);
const PROMISE = { epsilon: 8, delta: 1e-6, samplingRate: 0.5, clippingNorm: 2 };

function jobOf(
	changes: Partial<Record<"privacy" | "training" | "robustness" | "schema" | "model", object>> = {},
) {
	const spec = resolveJobSpec(
		checkJobSpec({
			name: "held",
			technique: "federated_learning",
			data: {
				set: "held",
				description: {
					name: "held-v1",
					label: { kind: "class", column: "label", classes: ["home", "stays"] },
					features: { heldBy: "trainer" },
					...changes.schema,
				},
			},
			model: {
				kind: "trainer",
				name: "ward",
				code: HASH,
				base: HASH,
				start: HASH,
				layout: [["w", [3]]],
				...changes.model,
			},
			training: { rounds: 4, expectedBatch: 40, ...changes.training },
			privacy: changes.privacy ?? { mechanism: "distributed_gaussian", ...PROMISE },
			robustness: changes.robustness,
		}),
	);
	const plan = planTraining(spec, { participants: 3, corruption: 0, minimumSurvivors: 3 });
	const state = initialState(spec, plan, "job", new Uint8Array(32), new Float32Array(3));
	return { spec, plan, state: encodeGlobalState(state) };
}

/** As a node hands it to whoever trains. */
function siteJobOf({ spec, plan }: ReturnType<typeof jobOf>, jobId = "job"): LocalJob {
	return {
		jobId,
		spec,
		plan,
		planHash: "",
		description: spec.data.description,
		submitted: false,
		splitKey: new Uint8Array(32),
		threads: 1,
	};
}

describe("an organization's trainers", () => {
	let directory: string;
	let store: Store;
	let warnings: { readonly err?: AlthingError; readonly trainer: string }[];
	let approvals: Approvals;
	let attachments: Attachments;
	let jobs: AttachedJobs;

	async function open() {
		const log = { warn: (about: never) => warnings.push(about) } as never;
		approvals = await Approvals.open({ store, directory, log });
		attachments = new Attachments(approvals, directory, log);
		const off = { config: undefined, secretFiles: [], largestBytes: 0, onAttached: () => {} };
		const bundles = await Bundles.open({ ...off, store, directory, log, added: approvals });
		jobs = new AttachedJobs(approvals, attachments, bundles, { log, maximumMemoryMiB: 1024 });
	}

	beforeEach(async () => {
		warnings = [];
		directory = await mkdtemp(join(tmpdir(), "althing-trainers-"));
		store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
		await open();
		const folder = join(directory, "code");
		await mkdir(folder);
		await writeFile(join(folder, "model.py"), "a = 1");
		await approvals.add({ name: "ward", folder });
	});
	afterEach(async () => {
		attachments.close();
		await jobs.stop();
		await store.close();
		await rm(directory, { recursive: true });
	});

	const facts = { protocol: 2, layout: [["w", [3]]], base: HASH };
	const arrays = () => ({
		parameters: Float32Array.of(1, 2, 3),
		digests: Uint32Array.from({ length: 800 }, (_, i) => i),
	});
	const dataset = (digests = arrays().digests) => ({
		name: "held",
		splitKey: new Uint8Array(32),
		content: createHash("sha256").update(digests).digest("hex"),
	});

	/** Answers what a process is asked until the round is over, or another process has come. @returns which */
	async function answerUntil(
		over: Promise<unknown>,
		session: string,
		by: (
			kind: string,
			facts: Readonly<Record<string, unknown>>,
			records: number,
		) => Promise<[object, number[]?]>,
	): Promise<string> {
		const ended = over.then(() => "over");
		try {
			for (;;) {
				const asked = await Promise.race([ended, attachments.next("ward", session, 60_000)]);
				if (typeof asked === "string") return asked;
				if (asked === undefined) continue;
				const { facts: question, arrays: sent } = asked.message;
				const [said, values] = await by(`${question.kind}`, question, sent.records?.length ?? 0);
				const given = values === undefined ? {} : { values: Float32Array.from(values) };
				attachments.answer("ward", session, asked.id, { facts: { ...said }, arrays: given });
			}
		} catch (error) {
			return (error as AlthingError).code;
		}
	}

	function contribute(job: ReturnType<typeof jobOf>, data = dataset(), jobId = "job") {
		const task = { name: "contribute", task: { round: 0, state: job.state } };
		return jobs.perform("ward", data, siteJobOf(job, jobId), task, []) as Promise<LocalContribution>;
	}

	it("are there after a restart, also where a token is lost: there is a new one", async () => {
		const token = async () =>
			(await readFile(join(directory, "trainers", "ward.token"), "utf8").catch(() => "")).trim();
		const before = await token();
		await rm(join(directory, "trainers"), { recursive: true });
		await open();
		expect(warnings).toEqual([{ trainer: "ward" }]);
		approvals.authenticate("ward", await token());
		for (const wrong of [before, ""])
			expect(() => approvals.authenticate("ward", wrong)).toThrow(
				expect.objectContaining({ code: "trainer.bad_token" }),
			);
		await attachments.attach("ward", { facts, arrays: arrays() });
		const start = attachments.brought("ward")?.start;
		expect(attachments.startWith(`${start}`)).toEqual(arrays().parameters);
		expect(attachments.startWith(HASH)).toBeUndefined();
		const { attached } = attachments.brought("ward")!;
		attachments.release(attached);
		expect(attachments.brought("ward")?.start).toBe(start);
		expect(attachments.startWith(`${start}`)).toBeUndefined();
		expect(() => attachments.parametersOf("ward", attached)).toThrow(
			expect.objectContaining({ code: "trainer.busy" }),
		);
	});

	it("are no longer taken for approved once a file of theirs has changed", async () => {
		await writeFile(join(directory, "code", "model.py"), "a = 2");
		await expect(attachments.attach("ward", { facts, arrays: arrays() })).rejects.toMatchObject({
			code: "trainer.changed",
		});
	});

	it.each([
		[HASH, "answered"],
		["cd".repeat(32), "trainer.away"],
	])(
		"are waited for when they leave just before a round's first question (base %s)",
		async (base, outcome) => {
			const round = { jobId: "job", round: 0, participants: 3 };
			const session = await attachments.attach("ward", { facts, arrays: arrays() });
			const ask = attachments.patient(
				"ward",
				round,
				await attachments.forRound("ward", round),
				async (message) => {
					expect(attachments.brought("ward")).toBeDefined();
					return message;
				},
			);
			attachments.left("ward", session);
			const asked = ask({ facts: {}, arrays: {} }).then(
				() => "answered",
				({ code }) => code,
			);
			await attachments.attach("ward", { facts: { ...facts, base }, arrays: arrays() });
			expect(await asked).toBe(outcome);
		},
	);

	it("stand in a job as they are here, where its file has no more than their name", async () => {
		const named = { technique: "federated_learning", model: { kind: "trainer", name: "ward" } };
		await expect(jobs.models.named(named)).rejects.toMatchObject({ code: "trainer.away" });
		await attachments.attach("ward", { facts, arrays: arrays() });
		const { model } = await jobs.models.named(named);
		expect(model).toMatchObject({ ...named.model, layout: [["w", [3]]], base: HASH });
		expect(await jobs.models.named({ model })).toEqual({ model });
	});

	it("are waited for by a job with others, who are told, and by its latest round alone", async () => {
		const job = { jobId: "job", round: 0, participants: 3 };
		await expect(
			jobs.untilAttached("ward", { jobId: "alone", round: 0, participants: 1 }),
		).rejects.toMatchObject({
			code: "trainer.away",
		});
		const away = Promise.withResolvers<void>();
		const waiting = jobs.untilAttached("ward", job, away.resolve);
		await away.promise;
		const over = expect(waiting).rejects.toMatchObject({ code: "trainer.away" });
		const next = jobs.untilAttached("ward", { ...job, round: 1 });
		await over;
		await attachments.attach("ward", { facts, arrays: arrays() });
		await next;
	});

	it("release nothing of a private round in which the process is lost, and go on with the next one", {
		tags: "slow",
	}, async () => {
		const session = await attachments.attach("ward", { facts, arrays: arrays() });
		const job = jobOf({
			privacy: { mechanism: "site_gaussian", ...PROMISE },
			training: { algorithm: "fedavg", localEpochs: 3, localBatch: 80, expectedBatch: undefined },
		});
		expect(job.plan.localSteps).toBe(6);
		const lost = contribute(job).catch((error: unknown) => error);
		let asked = 0;
		const records = { ...arrays(), digests: new Uint32Array(16).fill(1) };
		await answerUntil(lost, session, async () => {
			// Four to see that records are clipped one by one, then the steps; the process comes back with other records.
			if (++asked === 7) await attachments.attach("ward", { facts, arrays: records });
			return [{ within: 1 }, [0.1, 0, 0]];
		});
		expect(await lost).toMatchObject({ code: "trainer.no_answer" });
		const later = await attachments.attach("ward", { facts, arrays: arrays() });
		const contributed = contribute(job);
		await answerUntil(contributed, later, async (kind) =>
			kind === "evaluate" ? [{ lossSum: 1, correct: 1 }] : [{ within: 0, failed: 1 }, [0, 0, 0]],
		);
		const { value, draws } = unseal((await contributed).output);
		expect(value.vector).toHaveLength(job.plan.length);
		expect(samplerDistanceOf(draws)).toBeGreaterThan(0);
		// The lost process, and one line for the failing records of all steps.
		expect(warnings.map(({ err }) => err?.code)).toEqual(["trainer.other_records", undefined]);
	});

	it("go on when every record fails, which only the log shows", { tags: "slow" }, async () => {
		const session = await attachments.attach("ward", { facts, arrays: arrays() });
		const job = jobOf({ training: { expectedBatch: 100 } });
		for (let round = 0; round < 4; round++) {
			warnings.length = 0;
			await jobs.untilAttached("ward", { jobId: "job", round: 0, participants: 3 });
			const contributed = contribute(job);
			await answerUntil(contributed, session, async () => [
				{ within: 0, lossSum: 0, correct: 0, failed: 100 },
				[0, 0, 0],
			]);
			expect(vectorOf(await contributed)).toHaveLength(job.plan.length);
			expect(warnings).toContainEqual({ trainer: "ward", jobId: "job" });
		}
	});

	it("are tried out for each job, and end it here once they have failed three times in a row", {
		tags: "slow",
	}, async () => {
		const session = await attachments.attach("ward", { facts, arrays: arrays() });
		const job = jobOf({ training: { expectedBatch: 100 } });
		const sumsAsked = async (jobId: string, answer: number) => {
			let sums = 0;
			const contributed = contribute(job, dataset(), jobId).then(
				() => "contributed",
				({ code }: AlthingError) => code,
			);
			await answerUntil(contributed, session, async (kind, { steady }) => {
				if (kind === "clippedSum" && steady) sums++;
				return [{ within: 0, lossSum: 1, correct: 1 }, [answer, 0, 0]];
			});
			expect(await contributed).toBe(Number.isNaN(answer) ? "trainer.no_answer" : "contributed");
			return sums;
		};
		expect([await sumsAsked("job", 0), await sumsAsked("job", 0), await sumsAsked("other", 0)]).toEqual([
			4, 0, 4,
		]);
		const round = { jobId: "job", round: 0, participants: 3 };
		for (const answer of [Number.NaN, 0, Number.NaN, Number.NaN, Number.NaN]) {
			await jobs.untilAttached("ward", round);
			await sumsAsked("job", answer);
		}
		await expect(jobs.untilAttached("ward", round)).rejects.toMatchObject({ code: "trainer.keeps_failing" });
		await jobs.untilAttached("ward", { ...round, jobId: "other" });
		// As when a person resumes the job.
		await jobs.forget("job");
		await jobs.untilAttached("ward", round);
	});

	it("work on as many records in each round, whatever was sampled", async () => {
		const session = await attachments.attach("ward", { facts, arrays: arrays() });
		const job = jobOf({ training: { expectedBatch: 100 } });
		const totals: number[] = [];
		for (let round = 0; round < 9; round++) {
			let total = 0;
			await answerUntil(contribute(job), session, async (kind, { steady }, records) => {
				if (kind === "clippedSum" && !steady) total += records;
				return [{ within: 0, lossSum: 1, correct: 1 }, [0, 0, 0]];
			});
			totals.push(total);
		}
		// A rare sample is larger than the filled size.
		expect(totals.filter((total) => total === Math.min(...totals)).length).toBeGreaterThanOrEqual(8);
	});

	it("are told which package to install if they speak another protocol", async () => {
		const message = { facts: { ...facts, protocol: 1, formerBase: facts.base }, arrays: arrays() };
		await expect(attachments.attach("ward", message)).rejects.toThrow(/install the package of that version/);
	});

	it("are given no records of a job with a metric that they lack, or that a Flower app cannot protect", async () => {
		await attachments.attach("ward", { facts: { ...facts, metrics: ["brier"] }, arrays: arrays() });
		await expect(contribute(jobOf({ training: { metrics: { f1: [0, 1] } } }))).rejects.toMatchObject({
			code: "trainer.no_metric",
		});

		const flower = { configs: { runConfig: {}, trainConfig: {} }, job: { training: {}, aggregation: {} } };
		await attachments.attach("ward", { facts: { ...facts, flower }, arrays: arrays() });
		await expect(contribute(jobOf())).rejects.toThrow("no record-level privacy");
	});

	it.each([
		["client", { expectedBatch: undefined }, true],
		["record", {}, undefined],
	])("are told whether to keep their seeds in an evaluation with unit %s", async (unit, training, keeps) => {
		const session = await attachments.attach("ward", { facts, arrays: arrays() });
		const sampling = unit === "record" && { samplingRate: 0.5 };
		const privacy = { mechanism: "distributed_gaussian", unit, epsilon: 8, delta: 1e-6, ...sampling };
		const told: unknown[] = [];
		await answerUntil(contribute(jobOf({ privacy, training })), session, async (kind, { keepsSeeds }) => {
			if (kind === "evaluate") told.push(keepsSeeds);
			return [{ lossSum: 0, correct: 0, within: 0, steps: 1 }, [0, 0, 0]];
		});
		expect(told).toEqual([keeps]);
	});

	describe("with buffers", () => {
		const buffers = [["mean", [1]]];
		const attach = (more = {}) =>
			attachments.attach("ward", {
				facts: { ...facts, buffers, ...more },
				arrays: { ...arrays(), parameters: Float32Array.of(1, 2, 3, 4) },
			});
		const CLIENTS = { mechanism: "distributed_gaussian", unit: "client", epsilon: 8, delta: 1e-6 };

		it("bring them to a job without noise alone", async () => {
			await attach();
			const modelFor = async (privacy: object) =>
				(await jobs.models.named({ model: { kind: "trainer", name: "ward" }, privacy })).model as {
					start: string;
				};
			const [plain, noised] = [await modelFor({ mechanism: "none" }), await modelFor({ epsilon: 4 })];
			expect(plain).toMatchObject({ buffers });
			expect(noised).not.toHaveProperty("buffers");
			expect(jobs.models.startWith(plain.start)).toEqual(Float32Array.of(1, 2, 3, 4));
			expect(jobs.models.startWith(noised.start)).toEqual(Float32Array.of(1, 2, 3));
		});

		it("get no records of a job that would lose what the buffers learn", async () => {
			await attach({ unclipped: "it normalizes over the batch", needsBuffers: true });
			const training = { expectedBatch: undefined };
			await expect(contribute(jobOf({ privacy: CLIENTS, training }))).rejects.toThrow(
				"privacy.mechanism none",
			);
			await expect(contribute(jobOf({ privacy: { mechanism: "none" }, training }))).rejects.toThrow(
				"needs model.buffers",
			);
			await expect(contribute(jobOf())).rejects.toMatchObject({ code: "trainer.not_clipped" });
		});

		it("that only a trial on records has found decide nothing in a job with noise", async () => {
			await attach({ unclipped: "it normalizes over the batch" });
			const attached = attachments.of("ward").attached!;
			const refusal = (privacy: object) =>
				otherKindError(jobOf({ privacy, training: { expectedBatch: undefined } }).spec, attached);
			expect(refusal(CLIENTS)).toBeUndefined();
			expect(refusal({ mechanism: "none" })?.message).toContain("needs model.buffers");
		});

		it("and the trials of clipping are named in the disclosure statement", () => {
			const statementOf = (more = {}) => trainingDisclosure(jobOf(more).spec);
			const exactIn = (privacy: object) =>
				exactItems(statementOf({ privacy, training: { expectedBatch: undefined } })).map(({ id }) => id);
			expect(exactIn({ mechanism: "none" })).toContain("learned_buffers");
			expect(exactIn(CLIENTS)).toEqual([]);
			expect(statementOf().items[0]?.assumes.join()).toContain("passes the tests of its clipping");
		});

		it("are required of every process in a job that has them", async () => {
			await attachments.attach("ward", { facts, arrays: arrays() });
			const job = jobOf({
				privacy: { mechanism: "none" },
				training: { expectedBatch: undefined },
				model: { buffers },
			});
			await expect(contribute(job)).rejects.toThrow("buffers that the job averages differ");
		});
	});

	it("hold a Flower app to the charter's minimum by the stated count, whatever it reports", async () => {
		const flower = { configs: { runConfig: {}, trainConfig: {} }, job: { training: {}, aggregation: {} } };
		const session = await attachments.attach("ward", { facts: { ...facts, flower }, arrays: arrays() });
		const job = jobOf({
			model: { flower: flower.configs },
			privacy: { mechanism: "none" },
			training: { algorithm: "fedavg", expectedBatch: undefined },
			robustness: { mode: "none" },
		});
		const outcomeOf = async (reply: object, statedRecords?: number) => {
			const held = { ...dataset(), content: HeldRecords.unknown("ward").content, statedRecords };
			const task = { name: "contribute", task: { round: 0, state: job.state } };
			const outcome = jobs.perform("ward", held, { ...siteJobOf(job), minimumRecords: 10 }, task).then(
				() => "sent",
				({ code }: AlthingError) => code,
			);
			await answerUntil(outcome, session, async () => [reply, [0, 0, 0]]);
			return outcome;
		};

		expect(await outcomeOf({ weight: 1 }, 10)).toBe("sent");
		expect(await outcomeOf({ weight: 50, examples: 50 }, 9)).toBe("policy.few_records");
		expect(await outcomeOf({ weight: 50, examples: 50 })).toBe("policy.few_records");
	});

	it("are given no records of a job that is for another model, or for other records", async () => {
		await attachments.attach("ward", { facts: { ...facts, base: "cd".repeat(32) }, arrays: arrays() });
		await expect(contribute(jobOf())).rejects.toMatchObject({ code: "trainer.other_base" });
		const other = { ...facts, layout: [["v", [3]]] };
		await attachments.attach("ward", { facts: other, arrays: arrays() });
		await expect(contribute(jobOf())).rejects.toThrow("exchanges w [3], but this node's trainer has v [3]");
		await attachments.attach("ward", { facts, arrays: arrays() });
		await expect(contribute(jobOf(), dataset(new Uint32Array(8)))).rejects.toMatchObject({
			code: "data.changed",
		});
		const byLayer = jobOf({
			privacy: { mechanism: "distributed_gaussian", ...PROMISE, clipping: "per_layer" },
		});
		await expect(contribute(byLayer)).rejects.toMatchObject({ code: "trainer.no_layers" });
		const unclipped = "it has batch normalization";
		await attachments.attach("ward", { facts: { ...facts, unclipped }, arrays: arrays() });
		await expect(contribute(jobOf())).rejects.toThrow(/per-record clipping: it has batch normalization/);
	});

	describe("with the person as the unit", () => {
		const ofPersons = { ...facts, unit: "person" };
		const otherUnit = { code: "trainer.other_unit" };
		const personJob = (
			privacy: object = { mechanism: "distributed_gaussian", ...PROMISE, unit: "person", rowsPerPerson: 5 },
		) => jobOf({ schema: { person: "patient" }, privacy });
		const register = ({ spec }: ReturnType<typeof jobOf>) => {
			const { description } = spec.data;
			const unread = { ...dataset(), path: "trainer://ward", source: "inline", description, addedAt: "" };
			return readHeld(unread, "ward", { jobs, registered: () => [], sketchKey: new Uint8Array(32) });
		};

		it("are awaited when their records are registered before they attach", async () => {
			const registered = register(personJob());
			await attachments.attach("ward", { facts: ofPersons, arrays: arrays() });
			const { trainingRows, heldOutRows } = (await registered).dataset;
			expect(trainingRows + heldOutRows).toBe(100);
		});

		it("are registered only under a schema of their own unit", async () => {
			await attachments.attach("ward", { facts, arrays: arrays() });
			await expect(register(personJob())).rejects.toThrow(/does not group its rows by person/);
			await attachments.attach("ward", { facts: ofPersons, arrays: arrays() });
			await expect(register(jobOf())).rejects.toThrow(/schema names no person/);
			const { split, trainingRows, heldOutRows } = (await register(personJob())).dataset;
			expect([split, trainingRows + heldOutRows]).toEqual(["person/trainer", 100]);
		});

		it("have the sketch of a table with the same persons", async () => {
			const ids = Array.from({ length: 100 }, (_, id) => `P${id}`);
			const hashes = ids.map((id) => createHash("sha256").update(`althing/person-id/1\0${id}`).digest());
			const digests = new Uint32Array(Uint8Array.from(Buffer.concat(hashes)).buffer);
			await attachments.attach("ward", { facts: ofPersons, arrays: { ...arrays(), digests } });
			const table = new PersonSketchBuilder(new Uint8Array(32));
			table.add({ rows: 100, persons: personHashes(ids, { source: "", name: "", type: "text" }, 0) });
			expect((await register(personJob())).sketch.persons).toEqual(table.finish());
		});

		it("get no records of a job with another unit", async () => {
			await attachments.attach("ward", { facts, arrays: arrays() });
			const { spec, plan } = personJob();
			const approved = { spec: { ...spec, model: jobs.models.modelOf("ward")! }, plan };
			expect(jobs.refusal("ward", approved)).toMatchObject(otherUnit);
			await expect(contribute(personJob())).rejects.toMatchObject(otherUnit);
			await expect(contribute(personJob({ mechanism: "none" }))).rejects.toMatchObject(otherUnit);
			await attachments.attach("ward", { facts: ofPersons, arrays: arrays() });
			expect(jobs.refusal("ward", approved)).toBeUndefined();
			await expect(contribute(jobOf())).rejects.toMatchObject(otherUnit);
			expect(
				(await HeldRecords.of(arrays().digests, undefined, "person")).equals(
					await HeldRecords.of(arrays().digests),
				),
			).toBe(false);
		});

		it("cannot attach with a repeated person, with shapes or with an unknown unit", async () => {
			const attach = (said: object, given: object) =>
				attachments.attach("ward", { facts: { ...ofPersons, ...said }, arrays: { ...arrays(), ...given } });
			await expect(attach({}, { digests: new Uint32Array(16).fill(1) })).rejects.toThrow(/is repeated/);
			await expect(attach({}, { shapes: new Uint32Array(100) })).rejects.toThrow(/has no shape/);
			await expect(attach({ unit: "family" }, {})).rejects.toMatchObject({ code: "trainer.bad_message" });
		});

		it("get the job's rowsPerPerson in every request", { tags: "slow" }, async () => {
			const session = await attachments.attach("ward", { facts: ofPersons, arrays: arrays() });
			const job = personJob();
			const contributed = contribute(job);
			const bounds = new Set<unknown>();
			await answerUntil(contributed, session, async (kind, { rowsPerPerson }) => {
				bounds.add(rowsPerPerson);
				return kind === "evaluate" ? [{ lossSum: 1, correct: 1 }] : [{ within: 1 }, [0.1, 0, 0]];
			});
			expect(vectorOf(await contributed)).toHaveLength(job.plan.length);
			expect([...bounds]).toEqual([5]);
			expect(warnings).toEqual([]);
		});
	});
});

it("a job is refused for which a trainer has not got what it takes", () => {
	expect(refusalOfTrainer(jobOf())).toBeUndefined();
	const rootRecords = [{ features: [], label: "home" }];
	const scored = { mode: "clear", rule: "trust_score", rootRecords };
	expect(refusalOfTrainer({ ...jobOf(), spec: { robustness: scored as never } })).toMatch(/trust scores/);
	expect(refusalOfTrainer({ ...jobOf(), plan: { model: {} as never } })).toMatch(/model.kind to trainer/);
});

it("held records are dealt by their hashes alone: one record more moves no other", async () => {
	const key = { splitKey: new Uint8Array(32).fill(7), countsOccurrences: true };
	const digests = Uint32Array.from({ length: 8000 }, (_, i) => (i * 2654435761) >>> 0);
	const all = await HeldRecords.of(digests);
	const without = await HeldRecords.of(digests.slice(8));
	const { train, heldOut } = await all.dealt(key);
	expect(heldOut.rows / all.count).toBeGreaterThan(0.15);
	expect(heldOut.rows / all.count).toBeLessThan(0.25);
	const moved = [...(await without.dealt(key)).train.features].map((record) => record + 1);
	expect(moved).toEqual([...train.features].filter((record) => record > 0));
	const slots = await all.slots(key, 4);
	expect(slots.slice(train.features[0] === 0 ? 1 : 0)).toEqual(await without.slots(key, 4));
	expect(new Set(slots)).toEqual(new Set([0, 1, 2, 3]));
	expect(all.equals(without)).toBe(false);
	await expect(HeldRecords.of(new Uint32Array(9))).rejects.toThrow(
		expect.objectContaining({ code: "trainer.bad_message" }),
	);
});

it("identical held records are split by occurrence, unless they were unreadable or the split is a legacy one", async () => {
	const heldOutRows = async (digest: Buffer, countsOccurrences: boolean) => {
		const digests = new Uint32Array(new Uint8Array(Buffer.concat(Array(1000).fill(digest))).buffer);
		const records = await HeldRecords.of(digests);
		return (await records.dealt({ splitKey: new Uint8Array(32), countsOccurrences })).heldOut.rows;
	};
	// UNREADABLE of sdk/python/src/althing_node/torch/training.py.
	const unreadable = Buffer.from("9d8460e43aa4a2157d463a96687c205e79886c0095e09c310757d084c1951d11", "hex");
	expect(Math.abs((await heldOutRows(Buffer.alloc(32, 1), true)) - 200)).toBeLessThan(50);
	expect([0, 1000]).toContain(await heldOutRows(Buffer.alloc(32, 1), false));
	expect([0, 1000]).toContain(await heldOutRows(unreadable, true));
});

it("held records that differ beyond their digests do not move each other", async () => {
	const split = { splitKey: new Uint8Array(32), countsOccurrences: true };
	const heldOut = async (shapes: Uint32Array) => {
		const records = await HeldRecords.of(new Uint32Array(8 * shapes.length), shapes);
		return [...(await records.dealt(split)).heldOut.features].map((record) => shapes[record]).sort();
	};
	const shapes = Uint32Array.from({ length: 200 }, (_, record) => 1 + (record % 2));
	const ofSecondShape = async (all: Uint32Array) => (await heldOut(all)).filter((shape) => shape === 2);
	expect((await ofSecondShape(shapes)).length).toBeGreaterThan(5);
	expect(await ofSecondShape(shapes)).toEqual(await ofSecondShape(shapes.filter((shape) => shape === 2)));
	expect([0, 200]).toContain((await heldOut(new Uint32Array(200))).length);
	await expect(HeldRecords.of(new Uint32Array(16), new Uint32Array(1))).rejects.toThrow(
		/one shape for each record/,
	);
});

it("a process that hangs is started again, as soon as it is stopped", async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-process-"));
	const command = ["sh", "-c", "echo $$ >> started; exec sleep 30"];
	const child = new TrainerProcess({ command, directory }, directory, join(directory, "log"), () =>
		expect.unreachable(),
	);
	const started = async () =>
		(await readFile(join(directory, "started"), "utf8").catch(() => "")).split("\n");
	await Promise.all([child.start(), child.start()]);
	await child.start();
	await expect.poll(started).toHaveLength(2);
	child.stop();
	await child.start();
	await expect.poll(started).toHaveLength(3);
	const [hung, again] = await started();
	const isThere = (id: string | undefined) => {
		try {
			return process.kill(Number(id), 0);
		} catch {
			return false;
		}
	};
	await expect.poll(() => isThere(hung)).toBe(false);
	expect(isThere(again)).toBe(true);
	// The end of the first one is not taken for the end of the second.
	await child.start();
	child.stop();
	await expect.poll(() => isThere(again)).toBe(false);
	expect(await started()).toHaveLength(3);
	await rm(directory, { recursive: true });
});

it("a process that ends with an error still prints it", async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-process-"));
	const log = join(directory, "log");
	const command = ["sh", "-c", "echo begins; sleep 0.1; echo the reason"];
	const child = new TrainerProcess({ command, directory }, directory, log, () => expect.unreachable());
	await child.start();
	await expect.poll(() => readFile(log, "utf8")).toContain("begins");
	child.stop(10_000);
	await expect.poll(() => readFile(log, "utf8")).toContain("the reason");
	await rm(directory, { recursive: true });
});

describe("messages and code", () => {
	let folder: string;
	beforeEach(async () => {
		folder = await mkdtemp(join(tmpdir(), "althing-code-"));
	});
	afterEach(() => rm(folder, { recursive: true }));

	it("carry arrays as they are, and are refused when cut off", () => {
		const sent = {
			facts: { kind: "update", text: "Zoë" },
			arrays: { a: new Float32Array([1.5, -2]), b: new Uint32Array([7]) },
		};
		const body = Buffer.concat(packMessage(sent));
		expect(unpackMessage(body)).toEqual(sent);
		for (const cut of [
			body.subarray(0, 4),
			body.subarray(0, 40),
			body.subarray(0, -1),
			Buffer.from("x".repeat(99)),
		])
			expect(() => unpackMessage(cut)).toThrow(expect.objectContaining({ code: "trainer.bad_message" }));
	});

	it("are refused if their arrays are larger than their data", () => {
		const array = { dtype: "F32", shape: [1], data_offsets: [0, 4] };
		const header = Buffer.from(JSON.stringify({ a: array, b: array }));
		const body = Buffer.concat([Buffer.alloc(8), header, Buffer.alloc(4)]);
		body.writeUInt32LE(header.length);
		expect(() => unpackMessage(body)).toThrow("its arrays overlap");
	});

	it("hash to the same wherever the folder is, to another when a file changes, and links are refused", async () => {
		await mkdir(join(folder, "net"));
		await writeFile(join(folder, "net", "model.py"), "a = 1");
		const before = await hashCode(folder);
		await mkdir(join(folder, "__pycache__"));
		await writeFile(join(folder, "__pycache__", "model.pyc"), "compiled");
		expect(await hashCode(folder)).toBe(before);
		await removeCompiled(folder);
		expect((await readdir(folder, { recursive: true })).sort()).toEqual(["net", join("net", "model.py")]);
		await writeFile(join(folder, "net", "model.py"), "a = 2");
		expect(await hashCode(folder)).not.toBe(before);
		await expect(removeCompiled(join(folder, "nowhere"))).rejects.toThrow(/nowhere .*does not exist/);
		await expect(removeCompiled(join(folder, "net", "model.py"))).rejects.toThrow(/it is a file/);
		await symlink("/etc/hostname", join(folder, "link"));
		await expect(hashCode(folder)).rejects.toMatchObject({ code: "trainer.unreadable_code" });
	});
});
