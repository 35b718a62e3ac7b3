/** Each test makes a mistake in proposing a validation, follows the remedy in the error, and checks that it works. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { FederatedValidations } from "#node/analysis/evaluation/federatedValidations.ts";
import { validate } from "#node/analysis/evaluation/validation.ts";
import type { CallContext } from "#node/api/call.ts";
import type { FederatedValidationRequest } from "#node/api/jobs/federatedValidation.ts";
import { StartingParameters } from "#node/jobs/admission/startingParameters.ts";
import { StartingModels } from "#node/models/startingModels.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { parameterCount } from "#src/learning/model.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { Site } from "../../data/deliveries/site.ts";
import { numbers, VISITS, visits } from "../../data/deliveries/visits.ts";
import { provoke } from "../../provokedError.ts";

const PEER = "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA";
const HASH = "00".repeat(32);

describe("a validation across the federation", { tags: ["slow"] }, () => {
	const site = new Site();
	beforeAll(async () => {
		await site.start();
		await site.add("visits", { path: await site.write("visits.csv", visits(numbers(0))) });
	});
	afterAll(() => site.end());

	const data = { set: "visits", description: datasetSchemaShape.parse(VISITS) };
	const small = digitsJob({ data, model: { kind: "logistic_regression" } });
	const blobs = new Map<string, Uint8Array>();

	/** @param round the last round of the model's job so far */
	function loadModel(spec = small, round = spec.training.rounds) {
		const parameters = new Float32Array(parameterCount(modelOf(spec)));
		const metrics = {
			participants: 3,
			parameterCount: parameters.length,
			canonicalHash: HASH,
			resultHash: HASH,
		};
		const record = { id: "m-r1", jobId: "ab".repeat(16), round, metrics, createdAt: "2999" };
		return { record, spec, model: { isCommon: true, portable: async () => ({ spec, parameters }) } };
	}

	/** Returns the study that the node would submit. */
	async function propose(
		request: Partial<FederatedValidationRequest>,
		{ role = "admin", loaded = loadModel() } = {},
	) {
		const keepPacked = async (bytes: Uint8Array) => {
			blobs.set(toHex(sha256(bytes)), bytes);
			return toHex(sha256(bytes));
		};
		const validations = new FederatedValidations({
			datasets: site.datasets,
			models: { find: async () => loaded },
			findFit: async () => undefined,
			shared: { keepPacked },
			files: { submitWithFile: (_file: object, _expected: object, submit: () => unknown) => submit() },
			jobs: {
				show: async () => ({ participants: [{ peer: PEER, decision: "accepted" }] }),
				submit: async (submitted: { spec: object }) => resolveSpecification(checkAnyJob(submitted.spec)),
			},
		} as never);
		const context = { caller: { role } } as CallContext;
		return (await validations.propose(
			{ job: "m-r1", exact: true, ...request },
			context,
		)) as unknown as ResolvedStudyJob;
	}

	const ON_VISITS = { technique: "study", data: { set: "visits" } };

	it("of a column of scores is proposed with a dataset", async () => {
		const scores = { job: undefined, scoreColumn: "x", outcome: "ill" };
		(await provoke("rpc.invalid_params", () => propose(scores))).find("--data");
		expect(await propose({ ...scores, dataset: "visits" })).toMatchObject(ON_VISITS);
	});

	it("is proposed once the model's job has completed", async () => {
		await provoke("evaluation.not_released", () => propose({}, { loaded: loadModel(small, 1) }));
		expect(await propose({})).toMatchObject(ON_VISITS);
	});

	it("is proposed on a file by an admin, or on a dataset by a data scientist", async () => {
		const [file, role] = [{ path: "/data/later.csv" }, "data_scientist"];
		const message = await provoke("rpc.forbidden", () => propose({ file }, { role }));
		expect(await propose({ file }, { role: message.find("admin") })).toHaveProperty("takesFile");
		expect(await propose({ dataset: "visits" }, { role })).toMatchObject(ON_VISITS);
	});

	it("of a model that is too large to send is replaced by one on a member's own file", async () => {
		const loaded = loadModel(
			digitsJob({ data, model: { kind: "multilayer_perceptron", hidden: [2900, 2900] } }),
		);
		(await provoke("evaluation.unsupported_model", () => propose({}, { loaded }))).find("--data");
		const path = await site.write("own.csv", visits(numbers(1000, 20)));
		const parts = {
			audit: site.store.audit,
			datasets: site.datasets,
			models: { findKept: async () => loaded } as never,
		};
		const context = { caller: { role: "admin" } } as CallContext;
		expect(await validate({ job: "m-r1", path }, context, parts)).toMatchObject({ records: 20 });
	});

	it("is exact without the keys of noise", async () => {
		(await provoke("rpc.invalid_params", () => propose({ delta: 1e-6 }))).find("delta");
		expect(await propose({})).toMatchObject({ privacy: { mechanism: "none" } });
	});

	it("gets its model once its submitter is online", async () => {
		const study = await propose({});
		const blob = blobs.get(study.predictions!.digest);
		let isOnline = false;
		const request = async () => {
			if (!isOnline) throw new Error("unreachable");
			return { blob };
		};
		const models = new StartingModels({
			store: site.store,
			trained: async () => undefined,
			largestBytes: 2 ** 20,
		});
		const starting = new StartingParameters({
			network: { peers: () => [], request },
			models,
			log: { warn() {} },
		} as never);
		const fetch = () => starting.fetch({ jobId: "job", spec: study, proposal: { submitter: PEER } });

		await provoke("evaluation.no_model", fetch);
		isOnline = true;
		await fetch();
		expect(await models.requirePacked(study.predictions!)).toHaveLength(blob!.length);
	});
});
