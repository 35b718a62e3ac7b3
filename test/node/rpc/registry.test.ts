import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, expectTypeOf, it } from "vitest";
import type { LocalMethods } from "#node/api/localRpc.ts";
import { roles } from "#node/api/roles.ts";
import type { ParamsOf, ResultOf } from "#node/rpc/methods/index.ts";
import { methods } from "#node/rpc/methods/index.ts";
import { exampleValue } from "./exampleValue.ts";
import { NOT_FAKED } from "./fakeServices.ts";
import { type Harness, post, startHarness } from "./harness.ts";
import { REVIEWED_CALLS } from "./methodReview.ts";

const root = join(import.meta.dirname, "../../..");

/** Parameters that name the sample answers' objects, or that {@link exampleValue} cannot find. */
const sample: Record<string, unknown> = {
	"federation.approve": { requestId: "request-1" },
	"opening.request": {
		description: "a0",
		capsule: { element: "00".repeat(32), second: "00".repeat(32), proof: "00".repeat(64) },
	},
	"opening.approve": { request: "0f0f" },
	"data.add": { name: "digits", path: "/data/digits.csv", description: "digits-8x8" },
	"audit.show": { index: 0 },
	"data.show": { name: "digits" },
	"job.submit": { spec: { name: "digits" } },
	"job.check": { file: "name: digits" },
	"job.status": { job: "job-0001" },
	"job.rounds": { job: "job-0001" },
	"job.plan": { spec: { name: "digits" } },
	"job.show": { job: "job-0001" },
	"job.figures": { job: "job-0001" },
	"job.report": { job: "job-0001" },
	"job.approve": { job: "job-0001" },
	"job.reject": { job: "job-0001" },
	"job.abort": { job: "job-0001" },
	"disk.free": { jobs: ["job-0001"] },
	"job.resume": { job: "job-0001" },
	"job.keys": { job: "job-0001" },
	"model.show": { job: "job-0001" },
	"model.export": { job: "job-0001", format: "tfjs" },
	"model.evaluate": { job: "abcd", by: "sex" },
	"model.validate": { job: "abcd", path: "/srv/spring.csv" },
	"model.predict": { job: "job-0001", rows: [[1, 2]] },
	"upload.validate": { job: "job-0001", file: { name: "a.csv", base64: "" } },
	"upload.predict": { job: "job-0001", file: { name: "a.csv", base64: "" } },
	"train.start": { data: "digits", epsilon: 1 },
	"data.match": { job: "job-0001", path: "/data/visits.csv" },
	"trainer.add": { name: "ward-cnn", folder: "/srv/ward-cnn" },
	"trainer.show": { name: "ward-cnn" },
	"audit.leaves": { from: 0, to: 1 },
	"trainer.check": { name: "ward-cnn" },
	"budget.set": { dataset: "digits", epsilon: 9, delta: 1e-6 },
	"budget.open": { account: "clinic", kind: "organization", epsilon: 9, delta: 1e-6 },
	"budget.place": { account: "digits", parent: "clinic" },
	"budget.delegate": { account: "digits", epsilon: 1, delta: 1e-6 },
	"budget.transfer": { from: "digits", to: "others", epsilon: 1 },
	"budget.freeze": { account: "digits" },
	"budget.unfreeze": { account: "digits" },
	"budget.attribute": { missed: "lost", to: "digits" },
	"budget.expire": { account: "digits", expiresAt: "2027-01-01T00:00:00.000Z" },
	"budget.renew": { account: "digits" },
	"budget.limit": { account: "digits", analyst: "ann", epsilon: 1 },
	"compliance.profile": { name: "A", country: "DE", roles: ["controller"], contact: "office" },
	"compliance.agreement": {
		member: "B",
		country: "DE",
		validFrom: "2026-01-01T00:00:00Z",
		expiresAt: "2027-01-01T00:00:00Z",
		documentSha256: "0".repeat(64),
	},
	"privacy.plan": { epsilon: 2, delta: 1e-6, phases: [{ name: "training", rounds: 10 }] },
	"privacy.cost": { dataset: "digits", samplingProbability: 0.1, noiseMultiplier: 1, rounds: 10 },
	"privacy.forecast": { dataset: "digits" },
	"privacy.optimize": { epsilon: 2, delta: 1e-6, records: 1000, parameters: 650 },
	"privacy.audit": { dataset: "digits", spec: { privacy: { epsilon: 4 } } },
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

	for (const [name, method] of methods) {
		const given = sample[name] ?? exampleValue(method.params);

		it(`${name}: each role gets in or is refused, over the wire`, async () => {
			for (const role of roles) {
				const params = name === "token.create" ? { name: `made-${role}`, role: "auditor" } : given;
				const answer = await post(harness, name, params, tokens[role]);
				const allowed = REVIEWED_CALLS.some((call) => call.method === name && call.role === role);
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
			const params = { ...(given as object), surprise: 1 };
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
		expect(call).toMatchObject({ method: "job.approve", context: { caller: { role: "privacy_officer" } } });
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
