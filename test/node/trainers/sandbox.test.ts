/** Approved code runs in real processes under bubblewrap. */
import { once } from "node:events";
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, symlink, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir, totalmem } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { Caller } from "#node/api/call.ts";
import { bundlesConfig } from "#node/config/bundles.ts";
import { TravelingCode } from "#node/jobs/admission/travelingCode.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { AttachedJobs } from "#node/trainers/attachedJobs.ts";
import { bundleOf, encodeBundle } from "#node/trainers/bundle.ts";
import { Bundles } from "#node/trainers/bundles.ts";
import { MAX_WAITING_PER_MEMBER } from "#node/trainers/bundleVersions.ts";
import { requireClipping, requireSame } from "#node/trainers/requirements.ts";
import { TrainerLog } from "#node/trainers/trainerLog.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { findPython } from "../../python.ts";

const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const PYTHON = findPython();
const OFFICER = { tokenId: "1", tokenName: "ann", role: "privacy_officer" } as Caller;
/** Attaches, and answers each request with what its `run` evaluates to, or with the error. */
const OBEDIENT = `
import ctypes, errno, mmap, os, resource, socket, subprocess, time, numpy
from althing_node.trainer import _Node, SocketConnection as Link
def attach(token=None, name="ward"):
    node = _Node("ward", None)
    node._token, node._path = token or node._token, f"/trainers/{name}/"
    # With another token, the refusal comes while this is still being sent.
    arrays = {"digests": numpy.zeros(8, "u4"), "parameters": numpy.zeros(2**20 if token else 1, "f4")}
    return node, node.say("attach", {"protocol": 2, "layout": [["w", [1]]], "base": "0" * 64}, arrays)
def call(number, *given):
    return ctypes.CDLL(None, use_errno=True).syscall(number, *given) >= 0 or errno.errorcode[ctypes.get_errno()]
node, question = attach()
while True:
    if question is None:
        question = node.say("next", {}, {})
        continue
    try:
        result = eval(question[1]["run"])
    except Exception as error:
        result = getattr(error, "code", None) or errno.errorcode.get(getattr(error, "errno", 0), repr(error))
    question = node.say(f"answer/{question[0]}", {"result": result}, {})
`;

let base: string;
let directory: string;
let store: Store;
let bundles: Bundles;

async function open(settings: object = {}, largestBytes = 2 ** 20): Promise<Bundles> {
	const config = bundlesConfig.parse({
		records: { ward: join(base, "records/ward.csv"), lab: join(base, "records/lab.csv") },
		python: PYTHON.program,
		readOnly: [SDK],
		environment: { PYTHONPATH: SDK },
		scratchMiB: 2,
		...settings,
	});
	bundles = await Bundles.open({
		config,
		store,
		directory,
		secretFiles: [join(base, "secrets/passphrase")],
		log: { warn: () => {} },
		added: { get: () => undefined },
		largestBytes,
		onAttached: () => {},
	});
	return bundles;
}

const bundleWith = (files: Record<string, string> = {}) =>
	bundleOf(Object.entries({ "train.py": OBEDIENT, ...files }).map(([path, text]) => ({ path, text })));
const receive = async (settings: object, files?: Record<string, string>) =>
	(await open(settings)).receive("ward", bundleWith(files), "a");

function jobWith(code: string) {
	const hash = "0".repeat(64);
	const label = { kind: "class", column: "y", classes: ["a", "b"] };
	return resolveJobSpec(
		checkJobSpec({
			name: "ward",
			technique: "federated_learning",
			data: { set: "ward", description: { name: "ward-v1", label, features: { heldBy: "trainer" } } },
			model: {
				kind: "trainer",
				name: "ward",
				code,
				bundle: true,
				base: hash,
				start: hash,
				layout: [["w", [1]]],
			},
			training: { rounds: 1, expectedBatch: 10 },
			privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.2 },
		}),
	);
}

function approve(files?: Record<string, string>) {
	return bundles.versions.approve(bundles.versions.keep("ward", bundleWith(files), "a").id, OFFICER);
}

/** Starts a job's process, and returns a function that evaluates Python in it. */
async function started(jobId: string, facts: object = {}) {
	const sandbox = bundles.sandboxFor(jobId, bundles.latest("ward")!);
	await sandbox.require("ward");
	return async (run: string) =>
		(await sandbox.of("ward").ask({ facts: { ...facts, run }, arrays: {} })).facts.result;
}

/** A container command with the given faults. Bubblewrap stands in for the engine. */
function container({
	unshare = ["--unshare-all"],
	mounts = [] as string[],
	records = "--ro-bind",
	scratch = 2 ** 20,
}) {
	const system = ["/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", SDK, ...PYTHON.prefixes].flatMap(
		(path) => ["--ro-bind-try", path, path],
	);
	return {
		container: [
			["bwrap", ...unshare, "--die-with-parent", "--cap-drop", "ALL", "--proc", "/proc", "--dev", "/dev"],
			["--size", `${scratch}`, "--tmpfs", "/tmp", ...system, ...mounts],
			["--ro-bind", "{bundle}", "/althing", records, "{records}", "{recordsInside}"],
		].flat(),
	};
}

beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-sandbox-"));
	directory = join(base, "node");
	for (const folder of ["node/python", "records", "secrets"])
		await mkdir(join(base, folder), { recursive: true });
	for (const file of ["node/admin.token", "secrets/passphrase", "records/ward.csv", "records/lab.csv"])
		await writeFile(join(base, file), file);
	store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
});
afterEach(async () => {
	vi.unstubAllEnvs();
	vi.restoreAllMocks();
	await bundles?.stop();
	await store.close();
	await rm(base, { recursive: true });
});

describe("isolated code", { timeout: 240_000, tags: "slow" }, () => {
	it("reads its records, and nothing else of this machine", async () => {
		const server = createServer().listen(0, "127.0.0.1");
		await once(server, "listening");
		vi.stubEnv("ALTHING_TEST_SECRET", "hidden");
		await open();
		await approve();
		const run = await started("one");

		expect(await run("open(os.environ['ALTHING_RECORDS']).read()")).toBe("records/ward.csv");
		// LLVM's OpenMP, which numpy may load, registers itself in shared memory.
		expect(
			await run("[name for name in os.listdir() if os.path.isfile(name) and 'KMP' not in name]"),
		).toEqual(["ward.csv"]);
		for (const path of ["node", "node/admin.token", "secrets/passphrase", "records/lab.csv"])
			expect(await run(`os.stat("${join(base, path)}").st_size`)).toBe("ENOENT");
		expect(await run("os.path.exists('/althing/../../admin.token')")).toBe(false);
		for (const path of ["ward.csv", "/althing/code/train.py", "/a", "/dev/a", "/usr/a"])
			expect(await run(`open("${path}", "a").close()`)).toBe("EROFS");

		const { port } = server.address() as AddressInfo;
		expect(await run(`socket.create_connection(("127.0.0.1", ${port})).close()`)).toBe("ECONNREFUSED");
		server.close();
		expect(await run("sorted(filter(str.isdigit, os.listdir('/proc')))")).toEqual(["1", "2"]);
		expect(await run("[open(f'/proc/{pid}/environ').read() for pid in (1, 2)]")).not.toEqual(
			expect.arrayContaining([expect.stringContaining("hidden")]),
		);
	});

	it("has limits that it cannot raise, and yields memory and time to the node", async () => {
		await open();
		await approve();
		const run = await started("one");

		// The memory is never touched.
		const reserve = (sizeBytes: number) => run(`mmap.mmap(-1, ${sizeBytes}, mmap.MAP_PRIVATE).close()`);
		const halfBytes = Math.floor(Math.min(totalmem(), process.constrainedMemory() || totalmem()) / 2);
		expect(await reserve(2 ** 26)).toBe(null);
		expect(await reserve(halfBytes)).toBe("ENOMEM");
		expect(await run("resource.getrlimit(resource.RLIMIT_DATA)")).toEqual([halfBytes, halfBytes]);
		expect(await run("resource.getrlimit(resource.RLIMIT_NPROC)")).toEqual([512, 512]);
		expect(await run("resource.getrlimit(resource.RLIMIT_CORE)")).toEqual([0, 0]);

		expect(await run("[int(open(f'/proc/{n}/oom_score_adj').read()) for n in (1, 2)]")).toEqual([1000, 1000]);
		expect(await run("open('/proc/self/oom_score_adj', 'w').close()")).toBe("EROFS");
		expect(await run("os.nice(0)")).toBe(19);
	});

	it("cannot use what namespaces leave shared", async () => {
		await open();
		await approve();
		const run = await started("one");

		const [ptrace, writeMemory, addKey, requestKey, keyctl] =
			process.arch === "x64" ? [101, 311, 248, 249, 250] : [117, 271, 217, 218, 219];
		const ringSetup = 425;
		// With these arguments, the kernel itself would do nothing, and give another answer.
		for (const number of [ptrace, writeMemory, addKey, requestKey, keyctl, ringSetup])
			expect(await run(`call(${number}, 2, 0, 0, 0, 0, 0)`), `${number}`).toBe("EPERM");
		expect(await run("socket.socket(socket.AF_VSOCK).close()")).toBe("EPERM");
		expect(await run("socket.socket().close() or socket.if_nameindex()[0][1]")).toBe("lo");
	});

	it("is stopped if it never finishes outside a job, so that other code gets its turn", async () => {
		await open();
		const version = await approve();

		const endless = { facts: { run: "time.sleep(1e6)" }, arrays: {} };
		const stuck = bundles.inspect(version, (_, sandbox) => sandbox.of("ward").ask(endless), 500);
		const next = bundles.inspect(version, ({ layout }) => layout);
		await expect(stuck).rejects.toThrow("did not finish within 0.5 s");
		expect(await next).toEqual([["w", [1]]]);
	});

	it("gets a job's GPU once that job has ended, and stops waiting when it is ended itself", async () => {
		for (const name of ["nvidia0", "nvidiactl", "nvidia-uvm"]) await symlink("/dev/null", join(base, name));
		await open({ gpus: [join(base, "nvidia0")] });
		const version = await approve();
		expect(await (await started("one"))("os.path.exists('/dev/nvidia0')")).toBe(true);

		const waiting = started("other").catch((thrown) => thrown);
		await bundles.requireRunnable("ward", bundleWith());
		const outside = bundles.inspect(version, () => bundles.isAttached("ward"));
		await bundles.forget("other");
		expect(await waiting).toBeInstanceOf(Error);

		await bundles.forget("one");
		expect(await outside).toBe(false);
		expect((await bundles.logOf("ward").read()).match(/started|stopped/g)).toEqual([
			"started",
			"stopped",
			"started",
			"stopped",
		]);
	});

	it("cannot attach with more than a sixteenth of the memory", async () => {
		vi.spyOn(process, "constrainedMemory").mockReturnValue(2 ** 34);
		await open({}, 2 ** 32);
		await approve();
		const run = await started("one");

		const limitBytes = Math.floor(Math.min(totalmem(), 2 ** 34) / 16);
		const headers = `{"authorization": "Bearer " + node._token, "content-length": ${limitBytes + 1}}`;
		const announce = `link.request("POST", node._path + "attach", headers=${headers})`;
		expect(
			await run(`[${announce} or link.getresponse().read().decode() for link in [Link(node._socket, 9)]][0]`),
		).toContain(`at most ${limitBytes} bytes`);
	});

	it.each([
		["bubblewrap", {}],
		["a container command", container({})],
	])("inherits none of the store's open files under %s", async (_, settings) => {
		await open(settings);
		await approve();
		const run = await started("one");

		const files = await run("subprocess.getoutput('readlink /proc/[12]/fd/*')");
		expect(files).toContain("/dev/null");
		expect(files).not.toContain(directory);
	});

	it("is refused under a container command that leaves a file open", async () => {
		const opening = ["sh", "-c", 'exec "$@" 9<"$0"', join(directory, "admin.token")];
		await expect(receive({ container: [...opening, ...container({}).container] })).rejects.toThrow(
			"the code inherits an open file",
		);
	});

	it("shares neither its scratch folder nor its credential with another job", async () => {
		await open();
		await approve();
		const [one, other] = await Promise.all([started("one"), started("other")]);

		expect(await one("open('/tmp/kept', 'wb', 0).write(bytes(2**20))")).toBe(2 ** 20);
		expect(await one("[open(f'/dev/shm/{n}', 'wb', 0).write(bytes(2**20)) for n in (1, 2)]")).toBe("ENOSPC");
		expect(await other("os.path.exists('/tmp/kept')")).toBe(false);

		expect(await other(`attach("${await one("node._token")}")`)).toBe("trainer.bad_token");
		expect(await other("attach(name='lab')")).toBe("trainer.bad_token");
		expect(await other("sorted(os.listdir('/althing'))")).toEqual([
			"code",
			"etc",
			"seccomp",
			"trainer.sock",
			"trainers",
		]);

		await Promise.all([bundles.forget("one"), bundles.forget("other")]);
		expect(await readdir(join(directory, "sandboxes"))).toEqual([]);
	});

	it("is restarted after a crash, and stopped when its approval is withdrawn", async () => {
		await open();
		const version = await approve();
		const run = await started("one");
		const [first, restarted] = [
			await run("node._token and node._session"),
			bundles.running("one")!.nextAttachment("ward"),
		];

		// The second process gets the same request, and has another session.
		const answer = run(`node._session != "${first}" or print("last words\\x1b[2J") or os._exit(3)`);
		await restarted;
		expect(await answer).toBe(true);

		await bundles.revoke("ward", OFFICER);
		expect(await bundles.logOf("ward").read()).toMatch(
			/started\nlast words<U\+001B>\[2J\n.*exit code 3\n.*started\n.*stopped\n$/,
		);
		await expect(bundles.inspect(version, () => {})).rejects.toMatchObject({ code: "trainer.not_approved" });
	});

	it("reports a script that ends before it attaches, without its output", async () => {
		await open();
		const version = await approve({ "train.py": "raise ValueError(open('ward.csv').read())" });
		const error = await bundles.inspect(version, () => {}).catch((thrown) => thrown);
		expect(error).toMatchObject({ code: "trainer.away", message: expect.not.stringContaining("ward.csv") });
		expect(await bundles.logOf("ward").read()).toContain("ValueError: records/ward.csv");
	});

	it("has the texts that it states written to its log, and not to errors", async () => {
		await open();
		const stated = '[["Ann", [1]]], "unclipped": "Bob" + chr(27)';
		const version = await approve({ "train.py": OBEDIENT.replace('[["w", [1]]]', stated) });
		const spec = jobWith(version.code);

		await bundles.inspect(version, (attached, sandbox) => {
			expect(() => requireSame(spec, attached, sandbox)).toThrow(
				/^the models differ: the operator can see why with `althing trainer log ward`$/,
			);
			expect(() => requireClipping(attached, sandbox)).toThrow(
				/clipping: the operator can see why with `althing trainer log ward`$/,
			);
		});
		expect(await bundles.logOf("ward").read()).toMatch(/trainer has Ann \[1\]\n.*: Bob<U\+001B>\n/);
	});

	it("can send no answer that is much larger than its model", async () => {
		await open();
		await approve();
		const run = await started("one");

		const send = (sizeBytes: number) => run(`node._send("answer/0", [bytes(${sizeBytes})])[0].status`);
		expect(await send(2 ** 22 + 4)).toBe(200);
		// The node may close the connection before the process has sent everything.
		expect([413, "node.unreachable"]).toContain(await send(2 ** 22 + 5));
	});

	it("can also answer with the memory of its job's server step", async () => {
		await open();
		await approve();
		const run = await started("one", { serverStep: { memory: 3 } });

		const send = (sizeBytes: number) => run(`node._send("answer/0", [bytes(${sizeBytes})])[0].status`);
		expect(await send(2 ** 22 + 16)).toBe(200);
		expect([413, "node.unreachable"]).toContain(await send(2 ** 22 + 17));
	});

	it("leaves no output after an erasure, even if its job has just ended", async () => {
		await open();
		await approve();
		await (await started("one"))("print(open('ward.csv').read())");
		await writeFile(join(directory, "trainers/removed.log.1"), "records/lab.csv");
		await writeFile(join(directory, "trainers/added.token"), "");

		await Promise.all([bundles.forget("one"), bundles.eraseLogs()]);
		expect(await readdir(join(directory, "trainers"))).toEqual(["added.token"]);
	});

	it("states its model anew once its records are erased or registered again", async () => {
		await open();
		const reading = '[[open("ward.csv").read(), [1]]]';
		await approve({ "train.py": OBEDIENT.replace('[["w", [1]]]', reading) });
		const jobs = new AttachedJobs(undefined as never, undefined as never, bundles, {} as never);
		const modelWith = async (records: string) => {
			await writeFile(join(base, "records/ward.csv"), records);
			return (await jobs.models.named({ model: { kind: "trainer", name: "ward" } })).model;
		};
		expect(await modelWith("Ann")).toMatchObject({ layout: [["Ann", [1]]] });

		await jobs.eraseOutput();
		expect(await modelWith("Bob")).toMatchObject({ layout: [["Bob", [1]]] });

		await jobs.survey("ward", { splitKey: new Uint8Array(32), countsOccurrences: true }, "record");
		expect(await modelWith("Cy")).toMatchObject({ layout: [["Cy", [1]]] });
	});

	it("runs under the operator's container command", async () => {
		await open(container({}));
		await approve();
		expect(await (await started("one"))("open('ward.csv').read()")).toBe("records/ward.csv");
	});

	it("is refused under a container command that does not isolate it", async () => {
		const faults = container({
			unshare: ["--unshare-user"],
			mounts: ["--ro-bind", base, "/host"],
			records: "--bind",
			scratch: 2 ** 22,
		});
		await expect(receive(faults)).rejects.toThrow(
			/network.*processes.*sees the node's files.*read-only.*scratchMiB/,
		);
		expect(bundles.versions.waiting({ name: "ward", code: bundleWith().code })).toBeUndefined();
	});

	it("is refused without bubblewrap, or without the SDK", async () => {
		await expect(receive({ environment: {} })).rejects.toThrow("lacks althing-node");
		vi.stubEnv("PATH", base);
		await expect(receive({})).rejects.toThrow("bubblewrap is not installed");
	});

	it("is refused if it could read the data directory, a secret or other records", async () => {
		await symlink(directory, join(base, "link"));
		for (const path of [base, join(base, "link/python"), join(base, "secrets")]) {
			await expect(receive({ records: { ward: path } })).rejects.toThrow(
				/bundles.records is inside the data dir/,
			);
			await expect(receive({ readOnly: [path] })).rejects.toThrow(/bundles.readOnly is inside the data dir/);
		}
		await expect(receive({ readOnly: [join(base, "records")] })).rejects.toThrow("contains the records");

		// An environment whose root is above the data directory.
		await mkdir(join(base, "bin"));
		await symlink(PYTHON.program, join(base, "bin/python"));
		await writeFile(join(base, "pyvenv.cfg"), `home = ${dirname(await realpath(PYTHON.program))}\n`);
		await expect(receive({ python: join(base, "bin/python") })).rejects.toThrow(
			/environment.*is inside the data dir/,
		);
	});

	it("is refused with a pyproject.toml that is costly to parse", async () => {
		const project = (dots: number, sizeBytes: number) => ({
			"pyproject.toml": `${"a.".repeat(dots)}a = 1\n`.padEnd(sizeBytes, "#"),
		});
		await expect(receive({}, project(100, 2 ** 16))).resolves.toMatchObject({ name: "ward" });
		for (const files of [project(101, 0), project(0, 2 ** 16 + 1)])
			await expect(receive({}, files)).rejects.toThrow("more than 64 KiB, or 100 dots");
	});

	it("has one trial for all who ask at once", async () => {
		const counted = ["sh", "-c", 'echo trial >>"$0"; exec "$@"', join(base, "trials")];
		await open({ container: [...counted, ...container({}).container] });

		await Promise.all(["a", "b", "c"].map((member) => bundles.receive("ward", bundleWith(), member)));
		expect(await readFile(join(base, "trials"), "utf8")).toBe("trial\n");
		await bundles.requireRunnable("ward", bundleWith());
		expect(await readFile(join(base, "trials"), "utf8")).toBe("trial\ntrial\n");
	});

	it("tells its submitter nothing about the packages here", async () => {
		const admit = async (requirement: string, settings?: object) => {
			const bundle = bundleWith({ "requirements.txt": requirement });
			const code = new TravelingCode({
				network: { peers: () => [], request: async () => ({ blob: encodeBundle(bundle) }) },
				datasets: { attachedJobs: { bundles: await open(settings) }, get: () => undefined },
			} as never);
			const spec = jobWith(bundle.code);
			const job = { jobId: "1", spec, proposal: { submitter: "a" } } as never;
			return { verdict: await code.verdictOn(job, { decision: "accept" }), review: () => code.review(job) };
		};

		expect((await admit("numpy>=1")).verdict).toEqual({ decision: "ask" });
		const unmet = await admit("numpy<1");
		expect(unmet.verdict).toEqual({ decision: "ask" });
		await expect(unmet.review()).rejects.toThrow("numpy<1");
		expect((await admit("numpy<1", { environment: {} })).verdict).toMatchObject({
			code: "trainer.no_isolation",
		});
	});

	it("does not have its FLARE job run before its review", async () => {
		const files = {
			"althing.yaml": "flare: { script: job.py }",
			"job.py": "raise SystemExit(1)\nfrom nvflare.recipe import FedAvgRecipe\nFedAvgRecipe()",
			"sitecustomize.py": "raise SystemExit(1)",
		};
		const environment = { PYTHONPATH: `/althing/code:${SDK}` };
		await expect(receive({ environment }, files)).resolves.toMatchObject({ name: "ward" });
	});

	it("has its requirements checked without being run", async () => {
		const files = {
			"requirements.txt": "numpy>=1.0  # met\nnumpy<1\nabsent; sys_platform == 'win32'\n-r more.txt\n",
			"pyproject.toml": '[project]\ndependencies = ["absent-package"]\n',
			"sitecustomize.py": "raise SystemExit(1)",
			"json.py": "raise SystemExit(1)",
		};
		await expect(
			receive({ environment: { PYTHONPATH: `/althing/code:${SDK}` } }, files),
		).rejects.toMatchObject({
			code: "trainer.unmet_requirements",
			message: expect.stringContaining(
				": numpy<1; -r more.txt (only names and versions can be checked); absent-package.",
			),
		});
		await expect(receive({}, { "requirements.txt": "NumPy>=1.0\n" })).resolves.toMatchObject({
			name: "ward",
		});
	});
});

describe("versions of code", () => {
	it("are approved for one trainer, in the audit log, and for good", async () => {
		await open();
		const first = await approve();
		const second = await approve({ "a.py": "" });
		const [entry] = await store.audit.latest(1, { types: ["code.approved"] });
		expect(entry).toMatchObject({
			actor: expect.stringContaining("ann"),
			facts: { hash: second.code, previous: first.code },
		});

		await open();
		expect(bundles.latest("ward")).toEqual(second);
		expect(await bundles.versions.approved(first)).toEqual(bundleWith());
		expect(bundles.versions.isApproved({ ...first, name: "lab" })).toBe(false);
	});

	it("wait in limited numbers, so that one member cannot displace another's", async () => {
		const { versions } = await open();
		const keep = (place: number, member: string) =>
			versions.keep("ward", bundleWith({ "a.py": `${place}` }), member);
		const other = keep(-1, "b");
		const [oldest, next] = Array.from({ length: MAX_WAITING_PER_MEMBER + 1 }, (_, place) => keep(place, "a"));
		await expect(versions.approve(oldest!.id, OFFICER)).rejects.toMatchObject({ code: "inbox.not_found" });
		await versions.approve(next!.id, OFFICER);
		await versions.reject(other.id, OFFICER);
		await expect(versions.approve(other.id, OFFICER)).rejects.toMatchObject({ code: "inbox.not_found" });
	});

	it("take a member's place before they are fetched, and free it afterward", async () => {
		await open();
		const fetched = Promise.withResolvers<never>();
		const fetch = vi.fn(() => fetched.promise);
		const obtain = (place: number, member: string) =>
			bundles.obtain({ name: "ward", code: `${place}` }, member, fetch).catch((thrown) => thrown);

		const arriving = Array.from({ length: MAX_WAITING_PER_MEMBER }, (_, place) => obtain(place, "a"));
		expect(await obtain(-1, "a")).toMatchObject({ code: "job.no_code" });
		arriving.push(obtain(0, "a"), obtain(-1, "b"));
		expect(fetch).toHaveBeenCalledTimes(MAX_WAITING_PER_MEMBER + 1);

		fetched.reject("away");
		expect(new Set(await Promise.all(arriving))).toEqual(new Set(["away"]));
		expect(await obtain(-1, "a")).toBe("away");
	});

	it.each(["other", "constructor"])("are refused for the unlisted trainer %s", async (name) => {
		await expect((await open()).receive(name, bundleWith(), "a")).rejects.toMatchObject({
			code: "policy.bundles",
		});
	});
});

it("keeps only the end of a trainer's output", async () => {
	const log = new TrainerLog(join(base, "ward.log"));
	for (const letter of "abc") await log.write(letter.repeat(2 ** 20));
	await log.follow(Readable.from([Buffer.from("end\r")], { objectMode: false }));
	expect((await log.read()) === `${"c".repeat(2 ** 20)}end\n`).toBe(true);
	expect(await readFile(join(base, "ward.log"), "utf8")).toBe("end\n");
});
