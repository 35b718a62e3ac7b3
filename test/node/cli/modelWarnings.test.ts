/** Every use of a model carries its warnings, from the RPC methods to the commands. */
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { sealToFederation } from "#node/cli/models/encryption.ts";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import { type Harness, startHarness } from "../rpc/harness.ts";
import { runCli } from "./cli.ts";

const job = "job-0001";
const WARNINGS = { unfinishedWarning: "The job is aborted.", erasureWarning: "It contains erased records." };

let harness: Harness;
let client: RpcClient;
beforeEach(async () => {
	harness = await startHarness();
	const token = await harness.token("data_scientist");
	client = createRpcClient({ endpoint: { socketPath: harness.socketPath }, token });
});
afterEach(() => harness.stop());

function addWarnings(): void {
	const { models, registers } = harness.fakes.services;
	vi.spyOn(models, "progress").mockImplementation(async (asked) => ({
		id: asked.job,
		job: asked.job,
		unfinishedWarning: asked.job === job ? WARNINGS.unfinishedWarning : "The other job is running.",
	}));
	vi.spyOn(registers, "erasureWarnings").mockResolvedValue(new Map([[job, WARNINGS.erasureWarning]]));
}

const althing = (...args: string[]) => runCli(["model", ...args, "--data-dir", harness.directory]);

it("predictions and exports carry the model's warnings", async () => {
	const uses = () =>
		Promise.all([
			client.call("model.predict", { job, rows: [[1, 2]] }),
			client.call("model.export", { job, format: "onnx" }),
		]);
	expect(JSON.stringify(await uses())).not.toContain("Warning");

	addWarnings();
	expect(await uses()).toMatchObject([WARNINGS, WARNINGS]);
});

it("predicts with the model that the warning describes", async () => {
	const { models } = harness.fakes.services;
	vi.spyOn(models, "progress").mockResolvedValue({ id: `${job}-r36`, job, ...WARNINGS });
	const predict = vi.spyOn(models, "predict");
	await client.call("model.predict", { job, rows: [[1, 2]] });
	expect(predict.mock.calls[0]![0].job).toBe(`${job}-r36`);
});

it("export prints the warning of the files that it writes", { tags: "slow" }, async () => {
	addWarnings();
	const { models } = harness.fakes.services;
	const shown = await client.call("model.show", { job });
	vi.spyOn(models, "show").mockResolvedValue({ ...shown, unfinishedWarning: "A later round." });
	const { stderr } = await althing("export", job, "--output", join(harness.directory, "model"));
	expect(stderr).toContain(WARNINGS.unfinishedWarning);
	expect(stderr).not.toContain("A later round.");
});

it("evaluate warns of both models without building their cards", { tags: "slow" }, async () => {
	addWarnings();
	const show = vi.spyOn(harness.fakes.services.models, "show");
	const { stderr } = await althing("evaluate", job, "--against", "job-0002");
	expect(stderr.trim().split("\n")).toEqual([
		`warning: ${WARNINGS.erasureWarning}`,
		`warning: ${WARNINGS.unfinishedWarning}`,
		"warning: --against: The other job is running.",
	]);
	expect(show).not.toHaveBeenCalled();
});

it("encrypt passes on the model's warnings", async () => {
	addWarnings();
	// The base point of ristretto255.
	const sealing = "e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76";
	const answers: Record<string, object> = {
		"keys.show": { key: { publicKeys: { sealing }, threshold: 2, holders: [] } },
		"federation.show": { id: "ab".repeat(32) },
	};
	const call = async (method: never, params: never) => answers[method] ?? client.call(method, params);
	const onWarnings = vi.fn();
	await sealToFederation({ ...client, call } as RpcClient, {
		what: { job, format: "onnx" },
		output: join(harness.directory, "model.sealed"),
		note: undefined,
		replace: false,
		onWarnings,
	});
	expect(onWarnings).toHaveBeenCalledExactlyOnceWith(expect.objectContaining(WARNINGS));
});
