/** Each test makes a mistake with a user's own code, follows the remedy in the error, and checks that it works. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { bundlesConfig } from "#node/config/bundles.ts";
import { openStore } from "#node/store/index.ts";
import { runTrialRound } from "#node/trainers/appTrial.ts";
import { bundleOf } from "#node/trainers/bundle.ts";
import { Bundles } from "#node/trainers/bundles.ts";
import { BundleVersions, MAX_WAITING_PER_MEMBER } from "#node/trainers/bundleVersions.ts";
import { GpuPool } from "#node/trainers/isolation/gpus.ts";
import { Trainers } from "#node/trainers/trainers.ts";
import { flowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";
import { provoke } from "../provokedError.ts";
import { ScriptedProcess } from "./scriptedProcess.ts";

const SLOW = { tags: ["slow"] };
const ADMIN = { caller: { name: "ann", role: "admin", tokenId: "t" } } as unknown as CallContext;
const SCRIPT = "import althing_node\n";
const log = { info() {}, warn() {} };
const config = bundlesConfig.parse({ records: { sent: "/data/ward.csv" } });

const pack = (files: Record<string, string>) =>
	bundleOf(Object.entries(files).map(([path, text]) => ({ path, text })));

async function openFolder() {
	const directory = await mkdtemp(join(tmpdir(), "althing-remedy-"));
	const store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
	onTestFinished(async () => {
		await store.close();
		await rm(directory, { recursive: true });
	});
	return { directory, store, log, config, secretFiles: [] };
}

describe("a folder of code", SLOW, () => {
	it.each<[string, string, Record<string, string>, Record<string, string>]>([
		[
			"a corrected FLARE script",
			"flare.script",
			{ "client.py": SCRIPT, "althing.yaml": "flare: { script: clinet.py }" },
			{ "client.py": SCRIPT, "althing.yaml": "flare: { script: client.py }" },
		],
		[
			"one of two colliding files renamed",
			"Model.py",
			{ "train.py": SCRIPT, "Model.py": "", "model.py": "" },
			{ "train.py": SCRIPT, "old_model.py": "", "model.py": "" },
		],
		[
			"converted line endings",
			"train.py",
			{ "train.py": `# old\r${SCRIPT}` },
			{ "train.py": `# old\r\n${SCRIPT}` },
		],
	])("is packed with %s", async (_, named, wrong, corrected) => {
		(await provoke("trainer.bad_bundle", () => pack(wrong))).find(named);
		expect(pack(corrected).files).toHaveLength(Object.keys(corrected).length);
	});
});

describe("an app's trial round", SLOW, () => {
	const { model } = flowerJob();
	const { layout, flower } = model as unknown as { layout: [string, number[]][]; flower: never };
	const length = layout.reduce((sum, [, shape]) => sum + shape.reduce((size, side) => size * side, 1), 0);

	/** The app takes 100 gradient steps on (w - 1)^2 / 2, which diverge at learning rates above 2. */
	function tryWith(learningRate: number) {
		const values = new Float32Array(length).fill(1 - (1 - learningRate) ** 100);
		const app = { configs: flower, job: { training: { algorithm: "fedavg", rounds: 1 } } };
		return runTrialRound(app, model, new Float32Array(length), async () => ({
			facts: { weight: 400 },
			arrays: { values },
		}));
	}

	it.each([
		["is not finite", 10, "not finite"],
		["could overflow a sum", 2.5, "overflow"],
	])("passes with a lower learning rate if its update %s", async (_, learningRate, cause) => {
		expect((await provoke("learning.not_finite", () => tryWith(learningRate))).text).toContain(cause);
		expect(await tryWith(0.1)).toMatchObject({ weight: 400 });
	});
});

describe("code that is sent with a job", SLOW, () => {
	it("is received once the submitter's other versions have been checked", async () => {
		const bundles = await Bundles.open({
			...(await openFolder()),
			added: { get: () => undefined },
			largestBytes: 0,
			onAttached() {},
		});
		// The check itself needs a sandbox.
		const checked = Promise.withResolvers<void>();
		vi.spyOn(bundles, "requireRunnable").mockReturnValue(checked.promise);
		const send = (version: number) => {
			const bundle = pack({ "train.py": `${SCRIPT}# ${version}` });
			return bundles.obtain({ name: "sent", code: bundle.code }, "member", async () => bundle);
		};
		const earlier = Array.from({ length: MAX_WAITING_PER_MEMBER }, (_, version) => send(version));
		await provoke("job.no_code", () => send(-1));

		checked.resolve();
		await Promise.all(earlier);
		expect(await send(-1)).toMatchObject({ name: "sent" });
	});

	it("gets a GPU once the other job has ended", async () => {
		vi.useFakeTimers();
		onTestFinished(() => void vi.useRealTimers());
		const [pool, { signal }] = [new GpuPool(["/dev/nvidia0"]), new AbortController()];
		const gpu = await pool.take(signal);
		await Promise.all([provoke("trainer.no_free_gpu", () => pool.take(signal)), vi.runAllTimersAsync()]);
		pool.giveBack(gpu);
		expect(await pool.take(signal)).toBe(gpu);
	});
});

describe("credentials for another machine", SLOW, () => {
	/** The trainer `sent` has approved code from a job. @param datasets by trainer */
	async function openTrainers(datasets: Record<string, string[]> = {}) {
		const parts = await openFolder();
		const versions = await BundleVersions.open(parts.store);
		await versions.approve(versions.keep("sent", pack({ "train.py": SCRIPT }), "member").id, ADMIN.caller);
		const trainers = await Trainers.open({
			...parts,
			self: "self",
			maximumParameters: 100,
			maximumMemoryMiB: 1024,
			remote: { listen: { host: "127.0.0.1", port: 0 } },
			listDatasets: async (name: string) => datasets[name] ?? [],
			listJobs: () => [],
			onRefused() {},
		});
		onTestFinished(() => trainers.stop());
		// No test here runs a job, so the spare thread would only cost time.
		trainers.jobs.prepare = () => {};
		const folder = join(parts.directory, "code");
		await mkdir(folder);
		await writeFile(join(folder, "train.py"), SCRIPT);
		const add = (name: string) => trainers.add({ name, folder });
		const grant = async (name: string, dataset = "wards") =>
			(await trainers.grant({ name, dataset, expiresInDays: 90 }, ADMIN)).credentials;
		const attach = async (name: string, dataset?: string) =>
			new ScriptedProcess(await grant(name, dataset), (await trainers.show({ name })).code).attach();
		return { trainers, add, grant, attach };
	}

	it("attach again once the administrator has issued new ones", async () => {
		const { trainers, add, grant, attach } = await openTrainers();
		const { code } = await add("ward");
		const revoked = await grant("ward");
		await trainers.revoke({ name: "ward" }, ADMIN);
		expect(await new ScriptedProcess(revoked, code).attach()).toMatchObject({ code: "trainer.bad_token" });
		expect(await attach("ward")).toMatchObject({ status: 204 });
	});

	it("are granted with one dataset for each trainer", async () => {
		const datasets = { ward: ["wards", "labs"] };
		const { add, grant, attach } = await openTrainers(datasets);
		await add("ward");
		const message = await provoke("trainer.other_dataset", () => grant("ward"));
		datasets.ward = ["wards"];
		await add("lab");
		expect(await attach("ward")).toMatchObject({ status: 204 });
		expect(await attach("lab", message.find("labs"))).toMatchObject({ status: 204 });
	});

	it("are granted for a copy of a job's code under another name", async () => {
		const { add, grant, attach } = await openTrainers();
		(await provoke("trainer.cannot_grant", () => grant("sent"))).findCommand("trainer add");
		await add("reviewed");
		expect(await attach("reviewed")).toMatchObject({ status: 204 });
	});
});
