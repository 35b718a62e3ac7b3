import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, expectTypeOf, it } from "vitest";
import type { LocalMethods } from "../../../node/api/localRpc.ts";
import { roles } from "../../../node/api/roles.ts";
import type { ParamsOf, ResultOf } from "../../../node/rpc/methods/index.ts";
import { methods } from "../../../node/rpc/methods/index.ts";
import { NOT_FAKED } from "./fakeServices.ts";
import { type Harness, post, startHarness } from "./harness.ts";

const root = join(import.meta.dirname, "../../..");

/** Who may do what, written out once more by hand: a change of permissions must be made twice. */
const everybody = ["data_scientist", "privacy_officer", "auditor"];
const expected: Record<string, readonly string[]> = {
	"node.status": everybody,
	"node.resources": ["privacy_officer", "auditor"],
	"node.doctor": ["privacy_officer", "auditor"],
	"advisory.list": ["privacy_officer", "auditor"],
	"node.expiries": ["privacy_officer", "auditor"],
	"node.stop": [],
	"peer.list": everybody,
	"dashboard.link": everybody,
	"federation.create": [],
	"federation.invite": [],
	"federation.join": [],
	"federation.pending": ["privacy_officer", "auditor"],
	"federation.confirm": ["privacy_officer"],
	"federation.approve": ["privacy_officer"],
	"federation.reject": ["privacy_officer"],
	"federation.show": everybody,
	"federation.rules": everybody,
	"federation.preview": everybody,
	"federation.amend": [],
	"federation.leave": [],
	"federation.expel": [],
	"audit.entries": ["privacy_officer", "auditor"],
	"audit.checkpoint": ["privacy_officer", "auditor"],
	"audit.policy": ["privacy_officer", "auditor"],
	"audit.witnesses": ["privacy_officer", "auditor"],
	"audit.export": ["privacy_officer", "auditor"],
	"audit.leaves": ["privacy_officer", "auditor"],
	"audit.prove": ["privacy_officer", "auditor"],
	"audit.verify": ["privacy_officer", "auditor"],
	"audit.checks": ["privacy_officer", "auditor"],
	"audit.show": ["privacy_officer", "auditor"],
	"data.add": [],
	"data.extend": [],
	"data.list": everybody,
	"data.show": everybody,
	"data.passes": everybody,
	"data.remove": [],
	"data.publish": ["privacy_officer"],
	"data.unpublish": ["privacy_officer"],
	"data.offers": everybody,
	"federation.charter": everybody,
	"opening.request": ["data_scientist"],
	"opening.withdraw": ["data_scientist"],
	"opening.list": everybody,
	"opening.approve": ["privacy_officer"],
	"opening.reject": ["privacy_officer"],
	"opening.log": ["privacy_officer", "auditor"],
	"keys.show": everybody,
	"keys.refresh": ["privacy_officer"],
	"keys.reshare": [],
	"keys.recover": ["privacy_officer"],
	"keys.approve": ["privacy_officer"],
	"job.submit": ["data_scientist"],
	"job.check": ["data_scientist"],
	"job.plan": ["data_scientist"],
	"job.list": everybody,
	"job.show": everybody,
	"job.figures": everybody,
	"job.report": everybody,
	"job.status": everybody,
	"job.rounds": everybody,
	"job.curve": ["privacy_officer", "auditor"],
	"job.approve": ["privacy_officer"],
	"job.reject": ["privacy_officer"],
	"job.abort": ["data_scientist", "privacy_officer"],
	"approval.grant": ["privacy_officer"],
	"approval.list": ["privacy_officer", "auditor"],
	"approval.show": ["privacy_officer", "auditor"],
	"approval.revoke": ["privacy_officer"],
	"approval.choices": ["privacy_officer"],
	"disk.show": [],
	"disk.free": [],
	"schedule.add": ["data_scientist"],
	"schedule.list": ["data_scientist", "privacy_officer", "auditor"],
	"schedule.show": ["data_scientist", "privacy_officer", "auditor"],
	"schedule.remove": ["data_scientist", "privacy_officer"],
	"job.resume": ["data_scientist"],
	"job.continue": ["privacy_officer"],
	"job.keys": everybody,
	"model.list": everybody,
	"model.show": everybody,
	"model.export": ["data_scientist"],
	"model.import": [],
	"model.evaluate": ["privacy_officer", "auditor"],
	"model.proposeEvaluation": ["data_scientist"],
	"model.predict": ["data_scientist"],
	"inbox.list": ["privacy_officer", "auditor"],
	"inbox.show": ["privacy_officer", "auditor"],
	"inbox.forecast": ["privacy_officer"],
	"query.ask": ["data_scientist"],
	"query.release": ["data_scientist"],
	"train.plan": ["data_scientist"],
	"train.start": ["data_scientist"],
	"train.continue": [],
	"train.outline": [],
	"train.propose": [],
	"train.progress": ["privacy_officer"],
	"job.file": [],
	"train.open": [],
	"train.check": [],
	"train.charge": [],
	"trainer.add": [],
	"trainer.list": everybody,
	"trainer.show": everybody,
	"trainer.check": ["data_scientist", "privacy_officer"],
	"trainer.approve": ["privacy_officer"],
	"trainer.reject": ["privacy_officer"],
	"trainer.log": [],
	"trainer.remove": [],
	"mlflow.status": everybody,
	"mlflow.test": [],
	"tuning.start": ["data_scientist"],
	"tuning.show": ["data_scientist"],
	"budget.show": everybody,
	"budget.tree": everybody,
	"budget.state": ["privacy_officer"],
	"budget.set": ["privacy_officer"],
	"budget.open": ["privacy_officer"],
	"budget.place": ["privacy_officer"],
	"budget.delegate": ["privacy_officer"],
	"budget.transfer": ["privacy_officer"],
	"budget.freeze": ["privacy_officer"],
	"budget.unfreeze": ["privacy_officer"],
	"budget.attribute": ["privacy_officer"],
	"budget.missed": ["privacy_officer", "auditor"],
	"budget.expire": ["privacy_officer"],
	"budget.renew": ["privacy_officer"],
	"budget.limit": ["privacy_officer"],
	"budget.report": everybody,
	"budget.clock": everybody,
	"budget.confirmClock": ["privacy_officer"],
	"budget.audit": ["privacy_officer", "auditor"],
	"compliance.status": ["privacy_officer", "auditor"],
	"compliance.records": ["privacy_officer", "auditor"],
	"compliance.attest": ["privacy_officer"],
	"compliance.withdraw": ["privacy_officer"],
	"compliance.profile": ["privacy_officer"],
	"compliance.applicability": ["privacy_officer"],
	"compliance.agreement": ["privacy_officer"],
	"compliance.review": ["privacy_officer"],
	"privacy.plan": everybody,
	"privacy.cost": everybody,
	"privacy.forecast": everybody,
	"privacy.exhaustion": everybody,
	"privacy.optimize": everybody,
	"privacy.audit": ["privacy_officer"],
	"compliance.report": ["privacy_officer", "auditor"],
	"processing.state": ["privacy_officer"],
	"processing.show": everybody,
	"request.open": ["privacy_officer"],
	"request.extend": ["privacy_officer"],
	"request.close": ["privacy_officer"],
	"request.list": ["privacy_officer", "auditor"],
	"erasure.list": everybody,
	"erasure.show": ["privacy_officer", "auditor"],
	"erasure.order": ["privacy_officer"],
	"erasure.retrain": ["data_scientist", "privacy_officer"],
	"alert.list": ["privacy_officer", "auditor"],
	"alert.resolve": ["privacy_officer"],
	"alert.test": ["privacy_officer"],
	"alert.retry": ["privacy_officer"],
	"token.create": [],
	"token.list": ["auditor"],
	"session.list": ["auditor"],
	"session.revoke": [],
	"token.revoke": [],
	"token.rotate": [],
};

const sample: Record<string, unknown> = {
	"alert.resolve": { id: "a" },
	"federation.create": { name: "demo" },
	"federation.invite": { organization: "Clinic B" },
	"federation.join": { ticket: "t" },
	"federation.confirm": { charterHash: "ab".repeat(32) },
	"federation.approve": { requestId: "request-1" },
	"federation.reject": { requestId: "request-1" },
	"federation.preview": { rules: "minimumCohort: 4" },
	"federation.amend": { rules: { minimumCohort: 4 } },
	"federation.expel": { peer: "12D3KooWOther", reason: "silent" },
	"opening.request": {
		description: "a0",
		capsule: { element: "00".repeat(32), second: "00".repeat(32), proof: "00".repeat(64) },
	},
	"opening.withdraw": { request: "1f1f" },
	"keys.approve": { member: "Clinic B" },
	"opening.approve": { request: "0f0f" },
	"opening.reject": { request: "0f0f" },
	"data.add": { name: "digits", path: "/data/digits.csv", description: "digits-8x8" },
	"audit.show": { index: 0 },
	"data.extend": { name: "digits" },
	"data.show": { name: "digits" },
	"data.remove": { name: "digits" },
	"data.publish": { name: "digits" },
	"data.unpublish": { name: "digits" },
	"job.submit": { spec: { name: "digits" } },
	"job.check": { file: "name: digits" },
	"job.status": { job: "job-0001" },
	"job.rounds": { job: "job-0001" },
	"job.curve": { job: "job-0001" },
	"job.plan": { spec: { name: "digits" } },
	"job.show": { job: "job-0001" },
	"job.figures": { job: "job-0001" },
	"job.report": { job: "job-0001" },
	"job.approve": { job: "job-0001" },
	"job.reject": { job: "job-0001" },
	"job.abort": { job: "job-0001" },
	"approval.grant": {
		purpose: "p",
		members: ["A"],
		dataset: "d",
		columns: "all",
		techniques: ["study"],
		until: "2030-01-01",
	},
	"approval.show": { approval: "absent" },
	"approval.revoke": { approval: "absent" },
	"disk.free": { jobs: ["job-0001"] },
	"schedule.add": { name: "monthly", spec: {}, every: "month", yearlyEpsilon: 8 },
	"schedule.show": { name: "monthly" },
	"schedule.remove": { name: "monthly" },
	"job.resume": { job: "job-0001" },
	"job.continue": { job: "job-0001" },
	"job.keys": { job: "job-0001" },
	"model.show": { job: "job-0001" },
	"model.export": { job: "job-0001", format: "tfjs" },
	"model.import": { path: "/models/ward.onnx" },
	"model.evaluate": { job: "abcd", by: "sex" },
	"model.proposeEvaluation": { job: "abcd", epsilon: 1, delta: 1e-6 },
	"model.predict": { job: "job-0001", rows: [[1, 2]] },
	"inbox.show": { request: "0f0f" },
	"inbox.forecast": { request: "0f0f" },
	"query.ask": { dataset: "digits", query: { kind: "count", privacy: { epsilon: 1 } } },
	"query.release": { dataset: "digits", release: { epsilon: 1, queries: [] } },
	"train.plan": { data: "digits", epsilon: 1 },
	"train.start": { data: "digits", epsilon: 1 },
	"train.continue": { run: "ab", answer: "yes" },
	"train.outline": { path: "/data/a.csv", label: "ill" },
	"train.propose": { path: "/data/a.csv", label: "ill", epsilon: 2, schema: {} },
	"train.progress": { job: "abcd" },
	"job.file": { job: "abcd", path: "/data/b.csv" },
	"train.open": { dataset: "digits" },
	"train.check": { dataset: "digits", spec: {} },
	"train.charge": { dataset: "digits", measurement: { noiseMultiplier: 10, selectionDelta: 1e-10 } },
	"trainer.add": { name: "ward-cnn", folder: "/srv/ward-cnn" },
	"trainer.show": { name: "ward-cnn" },
	"audit.leaves": { from: 0, to: 1 },
	"audit.prove": { index: 0 },
	"trainer.check": { name: "ward-cnn" },
	"trainer.approve": { request: "0123456789ab" },
	"trainer.reject": { request: "0123456789ab" },
	"trainer.log": { name: "ward-cnn" },
	"trainer.remove": { name: "ward-cnn" },
	"tuning.start": { spec: {}, tuning: {} },
	"tuning.show": { tuning: "tuning-1" },
	"budget.set": { dataset: "digits", epsilon: 9, delta: 1e-6 },
	"budget.open": { account: "clinic", kind: "organization", epsilon: 9, delta: 1e-6 },
	"budget.place": { account: "digits", parent: "clinic" },
	"budget.delegate": { account: "digits", epsilon: 1, delta: 1e-6 },
	"budget.transfer": { from: "digits", to: "others", epsilon: 1 },
	"budget.freeze": { account: "digits" },
	"budget.unfreeze": { account: "digits" },
	"budget.missed": {},
	"budget.attribute": { missed: "lost", to: "digits" },
	"budget.expire": { account: "digits", expiresAt: "2027-01-01T00:00:00.000Z" },
	"budget.renew": { account: "digits" },
	"budget.limit": { account: "digits", analyst: "ann", epsilon: 1 },
	"budget.state": { account: "unknown" },
	"compliance.records": { kind: "jobs" },
	"compliance.attest": { attestation: "GDPR-01-a", role: "counsel", documentSha256: "0".repeat(64) },
	"compliance.withdraw": { attestation: "GDPR-01-a" },
	"compliance.profile": { name: "A", country: "DE", roles: ["controller"], contact: "office" },
	"compliance.applicability": { subject: "ccpa" },
	"compliance.agreement": {
		member: "B",
		country: "DE",
		validFrom: "2026-01-01T00:00:00Z",
		expiresAt: "2027-01-01T00:00:00Z",
		documentSha256: "0".repeat(64),
	},
	"compliance.review": { through: 0, documentSha256: "0".repeat(64) },
	"privacy.plan": { epsilon: 2, delta: 1e-6, phases: [{ name: "training", rounds: 10 }] },
	"privacy.cost": { dataset: "digits", samplingProbability: 0.1, noiseMultiplier: 1, rounds: 10 },
	"privacy.forecast": { dataset: "digits" },
	"privacy.optimize": { epsilon: 2, delta: 1e-6, records: 1000, parameters: 650 },
	"privacy.audit": { dataset: "digits", spec: { privacy: { epsilon: 4 } } },
	"processing.state": { dataset: "digits", statement: { purpose: "research" } },
	"processing.show": { dataset: "digits" },
	"request.open": { law: "gdpr", right: "access" },
	"request.extend": { reference: "R-1" },
	"request.close": { reference: "R-1", outcome: "denied" },
	"erasure.list": { dataset: "digits" },
	"erasure.show": { dataset: "digits" },
	"erasure.order": { dataset: "digits" },
	"erasure.retrain": { job: "abcd" },
	"token.create": { name: "made", role: "auditor" },
	"token.revoke": { id: "absent" },
	"session.revoke": { id: "absent" },
	"token.rotate": { token: "absent" },
};
/** What the sample call answers where it is not 200: the fakes refuse these. */
const refusals: Record<string, number> = {
	"job.resume": 409,
	"token.revoke": 404,
	"session.revoke": 404,
	"token.rotate": 404,
};

describe("the method registry", () => {
	let harness: Harness;
	const tokens: Record<string, string> = {};
	beforeAll(async () => {
		harness = await startHarness();
		for (const role of roles) tokens[role] = await harness.token(role);
	});
	afterAll(() => harness.stop());

	it("holds exactly the methods with the permissions written down here", () => {
		const actual = Object.fromEntries([...methods].map(([name, method]) => [name, [...method.roles]]));
		expect(actual).toEqual(expected);
	});

	it("names as a method's own errors only codes that something throws", () => {
		const sources = ["node", "protocols", "src"].flatMap((folder) =>
			readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
				.filter((file) => file.endsWith(".ts") && !/^(rpc\/methods|cli)\//.test(file))
				.map((file) => readFileSync(join(root, folder, file), "utf8")),
		);
		const thrown = new Set(
			sources.flatMap((text) => [...text.matchAll(/"([a-z]+\.[a-z_]+)"/g)].map(([, code]) => code)),
		);
		const named = [...methods.values()].flatMap(({ errors }) => errors ?? []);
		expect(named.length).toBeGreaterThan(50);
		expect(named.filter((code) => !thrown.has(code))).toEqual([]);
	});

	for (const name of Object.keys(expected)) {
		it(`${name}: each role gets in or is refused, over the wire`, async () => {
			for (const role of roles) {
				const params =
					name === "token.create" ? { name: `made-${role}`, role: "auditor" } : (sample[name] ?? {});
				const answer = await post(harness, name, params, tokens[role]);
				const allowed = role === "admin" || expected[name]?.includes(role);
				if (allowed && answer.json().code === NOT_FAKED) continue;
				const status = allowed ? (refusals[name] ?? 200) : 403;
				expect([role, answer.status, answer.status === 200 ? "" : answer.body.toString()]).toEqual([
					role,
					status,
					status === 200 ? "" : expect.stringContaining(allowed ? "urn:althing:problem:" : "rpc.forbidden"),
				]);
			}
		});

		it(`${name}: an unknown parameter is refused by name`, async () => {
			const params = { ...(sample[name] as object), surprise: 1 };
			const answer = await post(harness, name, params, tokens.admin);
			expect(answer.status).toBe(400);
			expect(answer.json()).toMatchObject({ code: "rpc.invalid_params", status: 400 });
			expect(answer.json().detail).toContain("surprise");
		});
	}

	it("sends nothing a result schema does not declare", async () => {
		const answer = await post(harness, "node.status", {}, tokens.auditor);
		expect(answer.json()).toMatchObject({ organization: "Clinic A" });
		expect(answer.body.toString()).not.toContain("secret");
	});

	it("tells the service who calls, without the token", async () => {
		await post(harness, "job.approve", { job: "job-0001" }, tokens.privacy_officer);
		const call = harness.fakes.calls.at(-1);
		expect(call).toMatchObject({ method: "approve", context: { caller: { role: "privacy_officer" } } });
		expect(JSON.stringify(call?.context.caller)).not.toContain(tokens.privacy_officer);
	});
});

it("serves the types that integrations expect", () => {
	type Mismatched = {
		[Name in keyof LocalMethods]: [ResultOf<Name>, LocalMethods[Name]["params"]] extends [
			LocalMethods[Name]["result"],
			ParamsOf<Name>,
		]
			? never
			: Name;
	}[keyof LocalMethods];
	expectTypeOf<Mismatched>().toBeNever();
});
