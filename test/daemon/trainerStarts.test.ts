/** Trainers that load slowly or fail, on real daemons. Their scripts wait for a file. */
import { execFile } from "node:child_process";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createRpcClient, type RpcClient } from "../../node/rpc/client.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { findPython } from "../python.ts";
import { Fleet, type FleetNode, type NodeSettings } from "./fleet.ts";

const TEST_MS = 300_000;
const POLL = { timeout: 120_000, interval: 200 };
const SDK = join(import.meta.dirname, "../../sdk/python/src");
const PYTHON = findPython().program;
const SCHEMA = {
	name: "net-v1",
	label: { kind: "class", column: "y", classes: ["a", "b"] },
	features: { heldBy: "trainer" },
};
/** The files in its folder of flags make it wait or fail. */
const SCRIPT = `import os, sys, time
flags = os.environ.get("FLAGS") or sys.argv[1]
has = lambda flag: os.path.exists(f"{flags}/{flag}")
while has("hold"): time.sleep(0.05)
if has("fail-start"): raise ValueError("Ann has sepsis")
import numpy
from althing_node.trainer import digest, serve
class Model:
    layout, base, w = [("w", [4])], "00" * 32, numpy.zeros(4, "f4")
    def read(self): return self.w
    def write(self, w): self.w = w.copy()
    def gradient_sum(self, records): return numpy.zeros(4)
    def clipped_sum(self, records, norm): return numpy.zeros(4), 0
    def evaluate(self, records, bound): return 0.0, 0
    def update(self, records, epochs, batch, rate):
        return {}["Ann has sepsis"] if has("fail-round") else 1
serve(os.path.basename(os.environ.get("ALTHING_RECORDS", "managed")), Model(), [digest(f"{flags}/{i}".encode()) for i in range(100)])
`;
const MANIFEST = { path: "althing.yaml", text: "arguments: { seed: { min: 0, max: 9 } }" };
const CODE = [{ path: "train.py", text: SCRIPT }, MANIFEST];

let fleet: Fleet;
let harbor: FleetNode;
let lakeside: FleetNode;

const flagsOf = (node: FleetNode) => join(fleet.base, "flags", node.organization);
const raise = (node: FleetNode, flag: string) => writeFile(join(flagsOf(node), flag), "");
const lower = (node: FleetNode, flag: string) => rm(join(flagsOf(node), flag));

function settingsOf(organization: string, more: object = {}): NodeSettings {
	const flags = join(fleet.base, "flags", organization);
	const bundles = {
		records: { net: join(fleet.base, "records/net"), other: join(fleet.base, "records/other") },
		python: PYTHON,
		readOnly: [SDK, flags],
		environment: { PYTHONPATH: SDK, FLAGS: flags, OMP_NUM_THREADS: 1 },
		...more,
	};
	const policy = { autoApproveJobs: organization !== "Summit" };
	return { organization, bundles, policy, budgets: { epsilon: 8, delta: 1e-5 } };
}

function specOf(model: object = {}, name = "net") {
	return {
		name,
		description: "Sepsis",
		data: { set: name },
		model: { kind: "trainer", name, ...model },
		privacy: { mechanism: "none" },
		training: { algorithm: "fedavg", rounds: 2 },
	};
}

async function approveCode(node: FleetNode, code = CODE, name = "net"): Promise<void> {
	const error = await node.call("job.submit", { spec: specOf({}, name), code }).catch((thrown) => thrown);
	await node.call("trainer.approve", { request: error.facts.request });
}

const register = (node: FleetNode, name = "net") =>
	node.call("data.add", { name, path: `trainer://${name}`, description: SCHEMA });
const isLoading = async (node: FleetNode, name = "net") =>
	(await node.call("trainer.show", { name })).loadingSince !== undefined;
const startsAt = async (node: FleetNode) =>
	(await node.call("trainer.log", { name: "net" })).text.match(/: started$/gm)?.length;
const noticesAt = async (client: Pick<RpcClient, "call">, job: string) =>
	(await client.call("job.show", { job })).notices?.filter((notice) => notice.includes("raised")) ?? [];

/** A job without noise always needs a person at the other members. */
async function submit(model?: object): Promise<string> {
	const { id: job } = await harbor.call("job.submit", { spec: specOf(model), code: CODE });
	for (const node of fleet.nodes.slice(1)) {
		await node.untilEvent("job.approval_wanted", (event) => event.job === job);
		await node.call("job.approve", { job });
	}
	return job;
}

/** Lakeside accepts such a job by its policy, and Summit under its standing approval. */
async function submitWithNoise(model?: object): Promise<string> {
	const privacy = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.2 };
	const spec = { ...specOf(model), training: { rounds: 2, expectedBatch: 48 }, privacy };
	return (await harbor.call("job.submit", { spec, code: CODE })).id;
}

async function scientistAt(node: FleetNode, name: string): Promise<RpcClient> {
	const { token } = await node.call("token.create", { name, role: "data_scientist" });
	return createRpcClient({ endpoint: { socketPath: join(node.directory, "rpc.sock") }, token });
}

function althing(node: FleetNode, ...given: string[]) {
	const command = [builtProgram("althing.mjs"), "--data-dir", node.directory, ...given];
	const { promise: text, resolve } = Promise.withResolvers<string>();
	const child = execFile(process.execPath, command, (_, stdout, stderr) => resolve(stderr + stdout));
	return { text, firstNote: new Promise<string>((noted) => child.stderr!.once("data", noted)) };
}

describe("a trainer's start", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		fleet = await Fleet.empty();
		await mkdir(join(fleet.base, "records"));
		for (const name of ["net", "other"]) await writeFile(join(fleet.base, "records", name), "Ann");
		for (const name of ["Harbor", "Lakeside", "Summit"])
			await mkdir(flagsOf(await fleet.add(settingsOf(name))), { recursive: true });
		await Promise.all(fleet.nodes.map((node) => node.start()));
		await fleet.found({
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		});
		[harbor, lakeside] = fleet.nodes as [FleetNode, FleetNode];

		await Promise.all(fleet.nodes.map((node) => approveCode(node).then(() => register(node))));
		const until = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10);
		await fleet.node(2).call("approval.grant", {
			purpose: "Sepsis",
			members: ["Harbor"],
			dataset: "net",
			columns: "all",
			techniques: ["federated_learning"],
			epsilon: 4,
			until,
		});
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("is needed once more for a job, which says that it waits", async () => {
		await raise(lakeside, "hold");
		const job = await submit();

		const { disclosure } = await lakeside.untilJob(job, ({ reason = "" }) =>
			reason.includes("loading here since"),
		);
		expect(disclosure?.items.map(({ id }) => id)).toContain("trainer_error");
		await lower(lakeside, "hold");

		for (const node of fleet.nodes) {
			expect((await node.untilCompleted(job)).history.map(({ survivors }) => survivors.length)).toEqual([
				3, 3,
			]);
			expect(await startsAt(node)).toBe(2);
		}
	});

	it("for a proposal holds up no other code, and ends with the proposal", async () => {
		await raise(lakeside, "hold");
		const job = await submitWithNoise({ arguments: { seed: 1 } });
		await expect.poll(() => isLoading(lakeside), POLL).toBe(true);
		expect((await lakeside.call("job.show", { job })).reason).toContain("is loading here");

		await approveCode(
			lakeside,
			[{ path: "train.py", text: SCRIPT.replace('has("hold")', "False") }],
			"other",
		);
		await register(lakeside, "other");

		await harbor.call("job.abort", { job });
		await lakeside.untilJob(job, ({ state }) => state === "aborted");
		await expect.poll(() => isLoading(lakeside), POLL).toBe(false);
		await lower(lakeside, "hold");
	});

	it("is repeated when the records have changed, and the command says why it waits", async () => {
		const file = join(fleet.base, "job.json");
		await writeFile(file, JSON.stringify(specOf({ arguments: { seed: 1 } })));
		await writeFile(join(fleet.base, "records/net"), "Ann and Bob");
		await raise(harbor, "hold");

		const { text, firstNote } = althing(harbor, "job", "check", file);
		expect(await firstNote).toContain("The code of trainer net is loading");
		expect(await althing(harbor, "trainer", "ls").text).toMatch(/net +loading/);
		await lower(harbor, "hold");
		expect(await text).not.toContain("trainer.away");
	});

	it("that fails in a job, or a later round, is reported to the submitter without its message", async () => {
		const scientist = await scientistAt(harbor, "carol");
		await raise(lakeside, "fail-round");
		// The approval uses what the code states here, so only the job's own process fails.
		await lakeside.call("job.check", { file: JSON.stringify(specOf()) });
		await raise(lakeside, "fail-start");
		const job = await submit();

		const atStart = "Lakeside's trainer raised ValueError at train.py:5";
		await harbor.untilEvent("job.trainer_error", ({ data }) => data.message === atStart);
		await lower(lakeside, "fail-start");
		await lakeside.untilJob(job, ({ state }) => state === "failed");

		const inRound = expect.stringMatching(/^Lakeside's trainer raised KeyError at train.py:16/);
		for (const reader of [scientist, lakeside, fleet.node(2)])
			await expect.poll(() => noticesAt(reader, job), POLL).toEqual([atStart, inRound]);
		expect(await althing(lakeside, "job", "watch", job).text).toMatch(/train.py:5\n.*train.py:16.*\nfailed/);
		expect(JSON.stringify(fleet.nodes.map(({ events }) => events))).not.toContain("sepsis");
		await harbor.call("job.abort", { job });
	});

	it("that fails in a job with noise, or without error reports, is told to nobody", async () => {
		await raise(lakeside, "fail-start");
		for (const start of [() => submitWithNoise(), () => submit({ errorReports: false })]) {
			const job = await start();
			await lakeside.untilJob(job, ({ reason = "" }) => reason.includes("ended before it attached"));

			for (const node of fleet.nodes) {
				const seen = [await node.call("job.show", { job }), node.events.filter((event) => event.job === job)];
				expect(JSON.stringify(seen)).not.toMatch(/ValueError|train\.py|trainer_error/);
			}
			await harbor.call("job.abort", { job });
		}
		await lower(lakeside, "fail-start");
	});

	it("that fails outside a job shows admins the traceback, and others what needs no records", async () => {
		const scientist = await scientistAt(harbor, "dave");
		const errorOf = async (client: Pick<RpcClient, "call">, text: string) => {
			const submission = { spec: specOf({}, "other"), code: [{ path: "train.py", text }] };
			return (await client.call("job.submit", submission).catch((thrown) => thrown)).message;
		};
		const [typo, byRecord] = ["import os\nimport torchh", "__import__(open('other').read())"];
		for (const text of [typo, byRecord]) await approveCode(harbor, [{ path: "train.py", text }], "other");

		expect(await errorOf(harbor, byRecord)).toMatch(/ended before it attached.*No module named 'Ann'$/s);
		expect(await errorOf(scientist, byRecord)).toMatch(/ended before it attached.*log other`$/);
		expect(await errorOf(scientist, typo)).toMatch(/at train.py:2 with ModuleNotFoundError: .*'torchh'$/);
		const { problems } = await harbor.call("job.check", { file: JSON.stringify(specOf({}, "other")) });
		expect(problems[0]?.message).toContain("No module named 'Ann'");
	});

	it("of a managed trainer shows as loading, and tells a crash from a timeout", async () => {
		const folder = join(fleet.base, "managed");
		await mkdir(folder);
		await writeFile(join(folder, "train.py"), SCRIPT);
		const command = ["env", `PYTHONPATH=${SDK}`, PYTHON, "-B", "train.py", flagsOf(harbor)];
		await harbor.call("trainer.add", { name: "managed", folder, start: { command, directory: folder } });

		await Promise.all([raise(harbor, "hold"), raise(harbor, "fail-start")]);
		const crashed = register(harbor, "managed").catch((thrown) => thrown.message);
		await expect.poll(() => isLoading(harbor, "managed"), POLL).toBe(true);
		await lower(harbor, "hold");
		expect(await crashed).toMatch(/ended before it attached.*ValueError: Ann has sepsis$/s);
		await lower(harbor, "fail-start");

		await harbor.stop();
		await harbor.configure(settingsOf("Harbor", { startMinutes: 0.01 }));
		await harbor.start();
		await raise(harbor, "hold");
		const late = /still loading after 0.01 min.*bundles.startMinutes/;
		await expect(register(harbor, "managed")).rejects.toThrow(late);
		await expect(harbor.call("trainer.check", { name: "net" })).rejects.toThrow(late);
		expect(await readFile(join(harbor.directory, "trainers/net.log"), "utf8")).toMatch(/stopped\n$/);
	});
});
