/** The jobs and calls of plantedValues.test.ts. */

import { RECORD_KINDS } from "../../node/api/compliance/recordKinds.ts";
import type { MethodName, ParamsOf } from "../../node/rpc/methods/index.ts";

export const SET = "patients";

const OWN_ROWS = "age,dose,origin,ill\n40,1,home,no\n50,2,home,yes\n60,3,home,no\n70,4,home,yes\n";

const COMMON = {
	technique: "federated_learning",
	data: { set: SET },
	model: { kind: "logistic_regression" },
};
export const TRAINING_JOB = {
	...COMMON,
	name: "trained",
	training: { algorithm: "fedsgd", rounds: 2, serverLearningRate: 1 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 3, delta: 1e-6, samplingRate: 0.5, clippingNorm: 1 },
};
export const GOSSIP_JOB = {
	...COMMON,
	name: "gossip",
	training: { schedule: "gossip", gossip: { degree: 2 }, algorithm: "fedavg", rounds: 2, localBatch: 4000 },
	privacy: { mechanism: "site_gaussian", epsilon: 3, delta: 1e-6, samplingRate: 0.5 },
};

/** Returns the parameters to try for each method that needs any, and that a role other than `admin` may call. */
export function callsFor(jobs: { trained: string; gossip: string; waiting: string }): {
	readonly [Name in MethodName]?: readonly ParamsOf<Name>[];
} {
	const { trained: job, gossip, waiting } = jobs;
	const everyJob = Object.values(jobs).map((id) => ({ job: id }));
	const [dataset, account, absent] = [SET, SET, "0123456789ab"];
	const oneRecord = "origin = 'country1'";
	const document = { documentSha256: "0".repeat(64) };
	const future = "2999-01-01T00:00:00.000Z";
	const file = { name: "own.csv", base64: btoa(OWN_ROWS) };
	const gaussian = { epsilon: 1, delta: 1e-6 };
	return {
		"data.show": [{ name: SET }],
		"data.publish": [{ name: SET }],
		"data.unpublish": [{ name: SET }],
		"data.schema": [{ name: SET }],
		"data.offers": [{}, { name: SET }],

		"job.submit": [{ spec: { ...TRAINING_JOB, data: { set: SET, where: oneRecord } } }],
		"job.check": [{ file: JSON.stringify({ ...TRAINING_JOB, data: { set: SET, where: oneRecord } }) }],
		"job.plan": [{ spec: TRAINING_JOB }],
		"job.keys": [{ job: waiting }, { spec: TRAINING_JOB }],
		"job.show": everyJob,
		"job.status": everyJob,
		"job.rounds": everyJob,
		"job.curve": everyJob,
		"job.figures": everyJob,
		"job.report": everyJob.flatMap((one) => [one, { ...one, format: "csv" as const }]),
		"job.approve": [{ job }],
		"job.reject": [{ job }],
		"job.abort": [{ job }],
		"job.resume": [{ job }],
		"job.continue": [{ job }],
		"inbox.show": [{ request: waiting }],
		"inbox.forecast": [{ request: waiting }],
		"train.plan": [{ data: SET, epsilon: 1 }],
		"train.start": [{ data: SET, epsilon: 1 }],
		"train.progress": [{ job }],
		"schedule.add": [{ name: "monthly", spec: {}, every: "month", yearlyEpsilon: 8 }],
		"schedule.show": [{ name: "monthly" }],
		"schedule.remove": [{ name: "monthly" }],

		"model.show": everyJob,
		"model.export": [
			{ job, format: "tfjs" },
			{ job: gossip, format: "tfjs" },
			{ job, format: "tfjs", personal: true },
		],
		"model.predict": [{ job, rows: [{ age: 40, dose: 1, origin: "country1" }] }],
		"upload.validate": [
			{ job, file, report: "html" },
			{ job, file, by: "origin", against: gossip },
		],
		"upload.predict": [{ job, file }],
		"model.evaluate": [
			{ job },
			{ job: gossip },
			{ job, by: "origin" },
			{ job, where: oneRecord },
			{ job, against: "own" },
			{ job, against: gossip },
			{ job, againstColumn: "dose" },
			{ job, againstColumn: "name" },
		],
		"model.validate": [
			{ job, by: "origin" },
			{ job, by: "name" },
			{ job, path: "/absent.csv" },
		],
		"model.validateExternal": [{ dataset, scoreColumn: "absent", outcome: "absent" }],
		"model.proposeEvaluation": [{ job, by: "origin", ...gaussian }],
		"model.proposeValidation": [{ job, epsilon: 0.5 }],
		"query.ask": [
			{ dataset, query: { kind: "count", privacy: { epsilon: 1 } }, where: oneRecord },
			{
				dataset,
				query: { kind: "mean", column: "age", privacy: { epsilon: 1 } },
				where: "age > 61.8 AND age < 61.81",
			},
			{ dataset, query: { kind: "mean", column: "name", privacy: { epsilon: 1 } } },
		],
		"query.release": [
			{
				dataset,
				release: {
					epsilon: 1,
					queries: [{ kind: "count", answers: { least: 0, largest: 20_000, step: 1000 } }],
				},
			},
		],
		"tuning.start": [{ spec: {}, tuning: {} }],
		"tuning.show": [{ tuning: absent }],

		"trainer.show": [{ name: "absent" }],
		"trainer.check": [{ name: "absent" }],
		"trainer.approve": [{ request: absent }],
		"trainer.reject": [{ request: absent }],

		"privacy.plan": [{ ...gaussian, phases: [{ name: "training", rounds: 2 }] }],
		"privacy.cost": [{ dataset, samplingProbability: 0.1, noiseMultiplier: 2, rounds: 2 }],
		"privacy.forecast": [{ dataset }],
		"privacy.optimize": [{ ...gaussian, records: 1000, parameters: 10 }],
		"privacy.audit": [{ dataset, spec: TRAINING_JOB, canaries: 50, rounds: 1 }],
		"budget.set": [{ dataset, epsilon: 24, delta: 1e-5 }],
		"budget.open": [{ account: "clinic", kind: "organization", ...gaussian }],
		"budget.place": [{ account, parent: "absent" }],
		"budget.delegate": [{ account: "absent", ...gaussian }],
		"budget.transfer": [{ from: account, to: "absent", epsilon: 1 }],
		"budget.freeze": [{ account }],
		"budget.unfreeze": [{ account }],
		"budget.expire": [{ account, expiresAt: future }],
		"budget.renew": [{ account }],
		"budget.limit": [{ account, analyst: "ann", epsilon: 1 }],
		"budget.attribute": [{ missed: "absent", gone: true }],
		"budget.state": [{ account }],

		"audit.entries": [{ from: 0, limit: 1000 }],
		"audit.show": [{ index: 0 }],
		"audit.leaves": [{ from: 0, to: 20 }],
		"audit.prove": [{ index: 0 }],
		"compliance.records": RECORD_KINDS.map((kind) => ({ kind })),
		"compliance.report": [{ format: "json" }, { format: "html" }],
		"compliance.attest": [{ attestation: "GDPR-01-a", role: "counsel", ...document }],
		"compliance.withdraw": [{ attestation: "GDPR-01-a" }],
		"compliance.profile": [{ name: "A", country: "DE", roles: ["controller"], contact: "office" }],
		"compliance.applicability": [{ subject: "ccpa" }],
		"compliance.agreement": [
			{ member: "absent", country: "DE", validFrom: "2026-01-01T00:00:00Z", expiresAt: future, ...document },
		],
		"compliance.review": [{ through: 0, ...document }],
		"processing.state": [{ dataset, statement: { purpose: "research" } }],
		"processing.show": [{ dataset }],
		"request.open": [{ law: "gdpr", right: "access" }],
		"request.extend": [{ reference: absent }],
		"request.close": [{ reference: absent, outcome: "denied" }],
		"erasure.list": [{ dataset }],
		"erasure.show": [{ dataset }],
		"erasure.order": [{ dataset }],
		"erasure.retrain": [{ job }],

		"approval.grant": [
			{
				purpose: "p",
				members: ["absent"],
				dataset,
				columns: "all",
				techniques: ["study"],
				until: "2999-01-01",
			},
		],
		"approval.show": [{ approval: absent }],
		"approval.revoke": [{ approval: absent }],
		"alert.resolve": [{ id: absent }],
		"federation.confirm": [{ charterHash: "ab".repeat(32) }],
		"federation.approve": [{ requestId: absent }],
		"federation.reject": [{ requestId: absent }],
		"federation.preview": [{ rules: "minimumCohort: 3" }],
		"keys.approve": [{ member: "absent" }],
		"opening.request": [
			{
				description: "a0",
				capsule: { element: "00".repeat(32), second: "00".repeat(32), proof: "00".repeat(64) },
			},
		],
		"opening.withdraw": [{ request: absent }],
		"opening.approve": [{ request: absent }],
		"opening.reject": [{ request: absent }],
	};
}
