/** An upgrade never widens a policy. Do not edit these expectations to make a new default pass. */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { WEAK_PASSPHRASE_COST_FOR_TESTS as cost } from "#crypto/primitives/passphraseEncryption.ts";
import { initialize } from "#node/cli/operations/initialize.ts";
import { INITIAL_POLICY } from "#node/config/initialPolicy.ts";
import { loadConfig, parseConfig } from "#node/config/loadConfig.ts";
import { keysPerYearOf } from "#node/jobs/admission/keyQuota.ts";
import { policyChecks } from "#node/monitoring/policyCheck.ts";

const FROZEN = ["federated_learning", "query", "differential_privacy", "vertical_learning", "secure_mpc"];
const policyOf = (policy?: object) =>
	parseConfig(JSON.stringify({ organization: { name: "A" }, policy }), "node.yaml").policy;

it("keeps the meaning of an unwritten policy", () => {
	expect(policyOf()).toEqual({
		maximumEpsilon: 10,
		maximumDelta: 1e-6,
		techniques: FROZEN,
		dataSets: "all",
		maximumParameters: 30_000_000,
		maximumMemoryMiB: 4096,
		exactResultsPerYear: 100,
		retrainNeedsSecondPerson: false,
		autoApproveJobs: false,
		autoApproveMembers: false,
		autoApproveOpenings: false,
	});
	expect(keysPerYearOf(policyOf())).toBe(2_000_000);
});

it("keeps the chart's list, which `helm upgrade` applies to existing nodes", async () => {
	const values = await readFile(
		new URL("../../../configs/helm/althing/values.yaml", import.meta.url),
		"utf8",
	);
	expect(parse(values).config.policy).toEqual({ techniques: FROZEN });
});

it("has doctor name an unwritten list, and only that", () => {
	for (const policy of [undefined, { maximumEpsilon: 1 }])
		expect(policyChecks(policyOf(policy))).toMatchObject([
			{ detail: expect.stringContaining(FROZEN.join(", ")) },
		]);
	expect(policyChecks(policyOf({ techniques: FROZEN }))).toEqual([]);
});

it("writes a new node's list out", async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-policy-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	const { configFile } = await initialize({
		directory,
		organization: "A",
		passphrase: "a passphrase for tests",
		cost,
	});
	expect((await loadConfig(configFile)).policy.techniques).toEqual([...FROZEN, "study", "local_training"]);
});

describe("a policy that a script appends to a new node.yaml", () => {
	const appended = (text: string, initial = INITIAL_POLICY) =>
		parseConfig(`organization: { name: A }\n${initial}${text}`, "node.yaml").policy;

	it("keeps the written techniques, also if they were edited", () => {
		const text = "health: { port: 0 }\n\n# Ours\npolicy:\n  maximumEpsilon: 2\n";
		expect(appended(text)).toMatchObject({
			maximumEpsilon: 2,
			techniques: [...FROZEN, "study", "local_training"],
		});
		expect(appended(text, INITIAL_POLICY.replace(/\[.*\]/, "[query]")).techniques).toEqual(["query"]);
		expect(appended(text.replaceAll("\n", "\r\n")).maximumEpsilon).toBe(2);
	});

	it("replaces them with its own", () => {
		expect(appended("policy: { techniques: [psi] }\n").techniques).toEqual(["psi"]);
	});

	it("does not hide a mistake in the section that it replaces", () => {
		for (const list of ["[nope]", "[query], maximumEpsilon: 1", "[query"])
			expect(() =>
				appended("policy: { techniques: [psi] }\n", INITIAL_POLICY.replace(/\[.*\]/, list)),
			).toThrow(/^node.yaml:[45]:/);
	});

	it("may follow an organization that was moved below the first section", () => {
		const text = `# Ours\n${INITIAL_POLICY}organization: { name: A }\npolicy: { maximumEpsilon: 2 }\n`;
		expect(parseConfig(text, "node.yaml").policy).toMatchObject({
			maximumEpsilon: 2,
			techniques: [...FROZEN, "study", "local_training"],
		});
	});

	it("is not found inside a comment", () => {
		expect(appended("# a\u2028policy:\n  maximumEpsilon: 1\n").maximumEpsilon).toBe(1);
	});

	it("is reported at its own line", () => {
		expect(() => appended("policy: { maximumEpsilon: no }\n")).toThrow(/^node.yaml:5:/);
	});

	it("is refused after a section with more keys, or after another appended one", () => {
		for (const before of ["  maximumEpsilon: 1\n", "\n  # Ours\n  maximumEpsilon: 1\n", "policy: {}\n"])
			expect(() => appended(`${before}policy: { maximumEpsilon: 2 }\n`)).toThrow("Map keys must be unique");
	});
});
