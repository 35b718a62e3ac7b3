/** Trainers on other machines: their credentials, the listener's limits, and the Python package's side of the link. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { chmod, cp, mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { request } from "node:http";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import type { TrainerCredentials } from "#node/api/jobs/trainers.ts";
import type { TrainersConfig } from "#node/config/trainers.ts";
import { checkRemoteTrainers } from "#node/monitoring/remoteTrainerChecks.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { LISTENER_LIMITS } from "#node/trainers/remote/listener.ts";
import { generateCertificate } from "#node/trainers/remote/ownCertificate.ts";
import { Trainers } from "#node/trainers/trainers.ts";
import { findPython } from "../../python.ts";
import { AUTHORITY, TLS } from "../outbound/fixtures.ts";
import { INITIAL, ScriptedProcess } from "./scriptedProcess.ts";

const ADMIN = { caller: { name: "ann", role: "admin", tokenId: "t" } } as unknown as CallContext;
const LOOPBACK = { host: "127.0.0.1", port: 0 };
const DAY_MS = 86_400_000;

let directory: string;
let folder: string;
let store: Store;
let trainers: Trainers;
let code: string;
let credentials: TrainerCredentials;
let refusals: string[];
let datasets: string[];
let jobs: string[];
let logged: unknown[];

async function open(listen: TrainersConfig["listen"] | undefined): Promise<void> {
	const log = (...line: unknown[]) => void logged.push(line);
	trainers = await Trainers.open({
		store,
		directory,
		self: "self" as never,
		config: undefined,
		secretFiles: [],
		maximumParameters: 100,
		maximumMemoryMiB: 1024,
		log: { info: log, warn: log },
		remote: listen && { listen },
		listDatasets: async () => datasets,
		listJobs: () => jobs,
		onRefused: (reason) => refusals.push(reason),
	});
	// No test here runs a job, so the spare thread would only cost time.
	trainers.jobs.prepare = () => {};
}

async function reopen(listen: TrainersConfig["listen"] | undefined): Promise<void> {
	await trainers.stop();
	await open(listen);
}

async function grant(changes: object = {}): Promise<TrainerCredentials> {
	return (await trainers.grant({ name: "ward", dataset: "wards", expiresInDays: 90, ...changes }, ADMIN))
		.credentials;
}

const createProcess = (changes: Partial<TrainerCredentials> = {}) =>
	new ScriptedProcess({ ...credentials, ...changes }, code);
const show = () => trainers.show({ name: "ward" });
const getPort = () => trainers.remote.address!.port;

function fakeClock(): void {
	// The journal would wait for a timer before it writes.
	vi.spyOn(store.audit, "append").mockResolvedValue(undefined as never);
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
}

beforeEach(async () => {
	[refusals, datasets, jobs, logged] = [[], [], [], []];
	directory = await mkdtemp(join(tmpdir(), "althing-remote-"));
	store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
	folder = join(directory, "code");
	await mkdir(join(folder, "lib"), { recursive: true });
	// Code points and UTF-16 order the last two names differently.
	for (const name of ["train.py", "lib/a.py", "lib.py", "\u{1F600}.py", "\uFF21.py"])
		await writeFile(join(folder, name), `# ${name}`);
	await open(LOOPBACK);
	({ code } = await trainers.add({ name: "ward", folder }));
	credentials = await grant();
});

afterEach(async () => {
	vi.useRealTimers();
	await trainers.stop();
	await store.close();
	await rm(directory, { recursive: true });
});

describe("credentials", () => {
	it("attach a process, also after a restart, and are audited without their secret", async () => {
		await reopen({ ...LOOPBACK, port: getPort() });
		expect((await createProcess().attach()).status).toBe(204);
		const view = await show();
		expect(view).toMatchObject({
			attached: true,
			records: 400,
			remote: { dataset: "wards", address: "127.0.0.1" },
		});

		await trainers.revoke({ name: "ward" }, ADMIN);
		const { tokenId } = view.remote!;
		const entries = await store.audit.latest(9, {
			types: ["trainer.granted", "trainer.attached", "trainer.revoked"],
		});
		expect(Object.fromEntries(entries.map(({ type, facts }) => [type, facts]))).toMatchObject({
			"trainer.granted": { tokenId, dataset: "wards" },
			"trainer.attached": { tokenId, address: "127.0.0.1", hash: code },
			"trainer.revoked": { tokenId },
		});
		expect(JSON.stringify([entries, logged, view, trainers.remote.grants.all()])).not.toContain(
			credentials.token,
		);
		expect(JSON.stringify(credentials)).not.toContain("PRIVATE");
		expect((await stat(join(directory, "trainers/listener.pem"))).mode & 0o777).toBe(0o600);
	});

	it("are refused without the listener, for a trainer that the node starts, and without a usable address", async () => {
		await trainers.add({ name: "managed", folder, start: { command: ["true"], directory } });
		await expect(grant({ name: "managed" })).rejects.toThrow("without a command");
		await expect(grant({ name: "other" })).rejects.toMatchObject({ code: "trainer.not_found" });
		await reopen(undefined);
		await expect(grant()).rejects.toThrow("Set trainers.listen.host");
		await expect(createProcess().attach()).rejects.toMatchObject({ code: "ECONNREFUSED" });
		expect(checkRemoteTrainers(trainers.remote)).toMatchObject([{ state: "warning" }]);
	});

	it("open no other trainer and no other dataset", async () => {
		await trainers.add({ name: "other", folder });
		const local = (await readFile(join(directory, "trainers/ward.token"), "utf8")).trim();
		expect((await createProcess({ trainer: "other" }).attach()).code).toBe("trainer.bad_token");
		expect((await createProcess({ token: local }).attach()).code).toBe("trainer.bad_token");
		expect(refusals).toEqual(["trainer_unknown", "trainer_unknown"]);

		trainers.jobs.requireGranted("ward", "wards");
		expect(() => trainers.jobs.requireGranted("ward", "labs")).toThrow(
			"must not give access to dataset labs",
		);
		datasets = ["wards", "labs"];
		await expect(grant()).rejects.toMatchObject({ code: "trainer.other_dataset" });
		expect((await createProcess().attach()).status).toBe(204);
	});

	it.each([
		["revoked", () => trainers.revoke({ name: "ward" }, ADMIN)],
		["replaced", () => grant()],
		[
			"removed with their trainer",
			async () => {
				await trainers.remove({ name: "ward" }, ADMIN);
				await trainers.add({ name: "ward", folder });
			},
		],
	])("end with their process and its requests when they are %s", async (_, end) => {
		const process = createProcess();
		await process.attach();
		const checking = trainers.check({ name: "ward" }).catch((error) => error.code);
		expect((await process.send("next")).question).toBeDefined();
		const upload = process.begin("attach", 1000).setHeader("expect", "100-continue");
		const cut = once(upload, "error");
		upload.flushHeaders();
		await once(upload, "continue");

		await end();
		await cut;
		expect(await checking).toBe("trainer.left");
		expect((await show()).attached).toBe(false);
		await reopen({ ...LOOPBACK, port: getPort() });
		expect((await process.attach()).code).toBe("trainer.bad_token");
	});

	it("expire, after a warning", async () => {
		fakeClock();
		const endMs = Date.parse((await show()).remote!.expiresAt);
		const listStates = () => checkRemoteTrainers(trainers.remote).map(({ state }) => state);
		vi.setSystemTime(endMs - 14 * DAY_MS);
		expect(listStates()).toEqual(["ok", "ok"]);
		vi.setSystemTime(endMs - 1);
		expect(listStates()).toEqual(["ok", "warning"]);
		expect((await createProcess().attach()).status).toBe(204);
		vi.setSystemTime(endMs);
		expect((await createProcess().attach()).code).toBe("trainer.bad_token");
		expect(refusals).toEqual(["trainer_expired"]);
	});

	it("end their process and its requests when they expire", async () => {
		fakeClock();
		vi.setSystemTime(Date.parse((await show()).remote!.expiresAt) - 5000);
		await createProcess().attach();
		const upload = createProcess().begin("attach", 1000).setHeader("expect", "100-continue");
		const cut = once(upload, "error");
		upload.flushHeaders();
		await once(upload, "continue");

		vi.advanceTimersByTime(4999);
		expect((await show()).attached).toBe(true);
		vi.advanceTimersByTime(1);
		expect((await show()).attached).toBe(false);
		await cut;
	});
});

describe("the listener", () => {
	async function connectIdle() {
		const socket = connect(getPort(), LOOPBACK.host).on("error", () => {});
		const closed = new Promise((resolve) => socket.resume().once("close", resolve));
		await once(socket, "connect");
		return { socket, closed };
	}

	it("speaks only TLS 1.3, and has no admin RPC", async () => {
		await expect(
			once(request({ ...LOOPBACK, port: getPort(), agent: false }).end(), "response"),
		).rejects.toThrow();
		const { certificates: ca, serverName: servername } = credentials;
		const old = connectTls({ ...LOOPBACK, port: getPort(), ca, servername, maxVersion: "TLSv1.2" });
		await expect(once(old, "secureConnect")).rejects.toThrow("protocol version");
		const rpc = createProcess().begin("", 0);
		rpc.path = "/rpc/v1/node.status";
		expect((await once(rpc.end(), "response"))[0].resume().statusCode).toBe(404);
	});

	it("refuses a wrong token before the body arrives", async () => {
		const upload = createProcess({ token: "wrong" }).begin("attach", 2 ** 28);
		upload.on("error", () => {}).flushHeaders();
		const [response] = await once(upload, "response");
		expect([response.resume().statusCode, response.headers.connection]).toEqual([422, "close"]);
	});

	it("refuses malformed and oversized requests, and keeps serving", async () => {
		const { certificates: ca, serverName: servername, token } = credentials;
		const post = (path: string, ...headers: string[]) =>
			[`POST ${path} HTTP/1.1`, "host: node", `authorization: Bearer ${token}`, ...headers, "\r\n"].join(
				"\r\n",
			);
		const attach = "/trainers/ward/attach";
		for (const [text, status] of [
			["\0\xff no HTTP\r\n\r\n", 400],
			[post(attach, `padding: ${"a".repeat(20_000)}`), 431],
			[post(attach, "content-length: -1"), 400],
			[post(attach, `content-length: ${2 ** 40}`), 413],
			[post(attach, "transfer-encoding: chunked"), 413],
			[`${post(attach, "content-length: 9")}not valid`, 422],
			[post("/trainers/ward/answer/NaN", "content-length: 0"), 422],
			[post("/trainers/ward/remove"), 404],
			[post("/trainers/../ward/attach"), 422],
			[post("/trainers/__proto__/attach"), 422],
		] as const) {
			const socket = connectTls({ ...LOOPBACK, port: getPort(), ca, servername });
			socket.write(text);
			const reply = (await buffer(socket)).toString();
			expect(reply, text.slice(0, 40)).toMatch(`HTTP/1.1 ${status}`);
			expect(reply).not.toContain(token);
		}
		expect((await createProcess().attach()).status).toBe(204);
	});

	it("limits the number and the duration of connections without a token", async () => {
		fakeClock();
		const idle = [];
		for (let i = 0; i < LISTENER_LIMITS.anonymousPerAddress; i++) idle.push(await connectIdle());
		await (await connectIdle()).closed;
		vi.advanceTimersByTime(LISTENER_LIMITS.anonymousMs - 1);
		await (await connectIdle()).closed;
		expect(idle.filter(({ socket }) => socket.closed)).toEqual([]);
		vi.advanceTimersByTime(1);
		await Promise.all(idle.map(({ closed }) => closed));
		expect((await createProcess().attach()).status).toBe(204);
	});

	it("lets uploads take long, and drops the oldest when preempted processes have left too many", async () => {
		fakeClock();
		const uploads = [];
		for (let i = 0; i < LISTENER_LIMITS.perTrainer; i++) {
			const upload = createProcess().begin("attach", 1000).setHeader("expect", "100-continue");
			upload.on("error", () => {}).flushHeaders();
			await once(upload, "continue");
			uploads.push(upload);
		}
		vi.advanceTimersByTime(3_600_000);
		const cut = once(uploads[0]!, "error");
		expect((await createProcess().attach()).status).toBe(204);
		await cut;
		expect(uploads.filter(({ destroyed }) => destroyed)).toHaveLength(1);
	});

	it("does not start with a taken port or a key of another certificate", async () => {
		const taken = createServer().listen(0, LOOPBACK.host);
		onTestFinished(() => void taken.close());
		await once(taken, "listening");
		const { port } = taken.address() as AddressInfo;
		await expect(reopen({ ...LOOPBACK, port })).rejects.toMatchObject({ code: "rpc.port_taken" });
		const tls = { certificate: join(TLS, "first.crt"), key: join(TLS, "renewed.key") };
		await expect(open({ ...LOOPBACK, tls })).rejects.toMatchObject({ code: "rpc.tls_files" });
	});
});

describe("a process on another machine", () => {
	it("must state the approved hash, and the node's copy must still have it", async () => {
		expect((await new ScriptedProcess(credentials, "ab".repeat(32)).attach()).code).toBe("trainer.changed");
		await writeFile(join(folder, "train.py"), "changed");
		expect((await createProcess().attach()).code).toBe("trainer.changed");
		expect((await show()).attached).toBe(false);
	});

	it("counts as gone after a minute without a poll", async () => {
		fakeClock();
		await createProcess().attach();
		vi.advanceTimersByTime(59_999);
		expect((await show()).attached).toBe(true);
		vi.advanceTimersByTime(1);
		expect((await show()).attached).toBe(false);
	});

	it("takes over the request of a preempted one, which cannot push it out again", async () => {
		const [old, next] = [createProcess(), createProcess()];
		await old.attach({ startedAtMs: 1 });
		trainers.check({ name: "ward" }).catch(() => {});
		const { question } = await old.send("next");
		expect((await next.attach({ startedAtMs: 2 })).question).toEqual(question);

		expect((await old.send(`answer/${question!.id}`, { facts: {}, arrays: {} })).code).toBe(
			"trainer.replaced",
		);
		expect((await old.attach({ startedAtMs: 1 })).code).toBe("trainer.replaced");
		expect((await next.attach({ startedAtMs: 2 })).question).toEqual(question);
		// A new process is let in even if its machine's clock is behind.
		expect((await createProcess().attach({ startedAtMs: 0 })).question).toEqual(question);
	});

	it("does not get a request that names another process's records", async () => {
		const old = createProcess();
		await old.attach();
		const checking = trainers.check({ name: "ward" }).catch((error) => error.code);
		await old.send("next");
		expect((await createProcess().attach({ seed: 1 })).question).toBeUndefined();
		expect(await checking).toBe("trainer.left");
	});

	it("leaves its model for jobs that are submitted without it, until its credentials are revoked", async () => {
		const job = { model: { kind: "trainer", name: "ward" } };
		await expect(trainers.jobs.models.named(job)).rejects.toMatchObject({ code: "trainer.away" });
		await createProcess().attach();
		const whileAttached = await trainers.jobs.models.named(job);
		await reopen(LOOPBACK);
		expect(await trainers.jobs.models.named(job)).toEqual(whileAttached);
		expect([...trainers.startWith(Object(whileAttached.model).start)!]).toEqual(INITIAL);

		await trainers.revoke({ name: "ward" }, ADMIN);
		await grant();
		await expect(trainers.jobs.models.named(job)).rejects.toMatchObject({ code: "trainer.away" });
	});

	it("learns whether a job needs it", async () => {
		trainers.followJobs("federation", (jobId) => (jobId === "old" ? "failed" : "proposed"));
		jobs = ["old"];
		expect((await createProcess().attach()).headers["althing-unneeded"]).toBe("true");
		jobs = ["old", "new"];
		expect((await createProcess().attach()).headers["althing-unneeded"]).toBeUndefined();
	});
});

const { program: PYTHON, hasNumpy } = findPython();
const SCRIPT = `
import sys, types, numpy
from althing_node import trainer, AlthingError
def stop(*_):
    raise eval(sys.argv[1])
model = types.SimpleNamespace(layout=[("w", [1])], base="00" * 32, read=lambda: numpy.zeros(1))
answers = types.SimpleNamespace(try_out=lambda _: None, require_ready=lambda: None, answer=stop)
try:
    trainer.serve("ward", model, [trainer.digest(bytes([i])) for i in range(9)], answers=answers)
except BaseException as error:
    print(getattr(error, "code", repr(error)), error)
`;

describe.skipIf(!hasNumpy)("the Python package", { timeout: 60_000 }, () => {
	/** Runs a process that raises at its first request. Returns its output, which begins with the error's code. */
	async function run(
		changes: object = {},
		{ raises = "ValueError()", mode = 0o600, env = {} } = {},
	): Promise<string> {
		const [file, copy] = [join(directory, "credentials"), join(directory, "copy")];
		await writeFile(file, JSON.stringify({ ...credentials, ...changes }));
		await chmod(file, mode);
		await cp(folder, copy, { recursive: true });
		await mkdir(join(copy, "__pycache__"), { recursive: true });
		await writeFile(join(copy, "__pycache__/a.pyc"), "");
		const environment = {
			PYTHONPATH: join(import.meta.dirname, "../../../sdk/python/src"),
			PYTHONDONTWRITEBYTECODE: "1",
			ALTHING_TRAINER_CREDENTIALS: file,
			ALTHING_TRAINER_FOLDER: copy,
			...env,
		};
		const output = await new Promise<string>((resolve) =>
			execFile(PYTHON, ["-c", SCRIPT, raises], { env: environment }, (_, out, err) => resolve(out + err)),
		);
		expect(output).not.toContain(credentials.token);
		return output;
	}

	/** Resolves with the outcome of the first request that a process gets. */
	async function askOnceAttached(): Promise<string> {
		await expect.poll(async () => (await show()).attached, { timeout: 50_000 }).toBe(true);
		return trainers.check({ name: "ward" }).catch((error) => error.code);
	}

	it("attaches with the pinned certificate, past any proxy, and reports an error", async () => {
		const proxied = vi.fn();
		const proxy = createServer(proxied).listen(0, LOOPBACK.host);
		onTestFinished(() => void proxy.close());
		await once(proxy, "listening");
		const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
		const keys = join(directory, "keys");
		const env = { HTTPS_PROXY: url, https_proxy: url, ALL_PROXY: url, SSLKEYLOGFILE: keys };
		expect(await Promise.all([run({}, { env }), askOnceAttached()])).toEqual([
			expect.stringMatching(/^ValueError/),
			"trainer.failed",
		]);
		expect(proxied).not.toHaveBeenCalled();
		await expect(stat(keys)).rejects.toThrow();
	});

	it("does not report the loss of a rank as a failure", async () => {
		const running = run({}, { raises: 'AlthingError("lost", code="trainer.rank_failed")' });
		const asked = askOnceAttached();
		expect(await running).toMatch(/^trainer.rank_failed/);
		await trainers.revoke({ name: "ward" }, ADMIN);
		expect(await asked).toBe("trainer.left");
	});

	it("verifies the name in a certificate from an authority", async () => {
		await reopen({ ...LOOPBACK, tls: { certificate: join(TLS, "first.crt"), key: join(TLS, "first.key") } });
		credentials = await grant();
		expect(credentials.certificates).toBeUndefined();
		expect(await run()).toMatch(/^trainer.bad_certificate/);
		expect(await run({ certificates: AUTHORITY, url: `https://localhost:${getPort()}` })).toMatch(
			/^trainer.bad_certificate/,
		);
		const [, outcome] = await Promise.all([run({ certificates: AUTHORITY }), askOnceAttached()]);
		expect(outcome).toBe("trainer.failed");
	});

	it("sends no token to a server with another generated certificate, or without TLS", async () => {
		const certificates = generateCertificate().split("-----BEGIN PRIVATE")[0];
		expect(await run({ certificates, token: "wrong" })).toMatch(/^trainer.bad_certificate/);
		expect(await run({ url: credentials.url.replace("https", "http") })).toMatch(/^trainer.bad_credentials/);
		expect(refusals).toEqual([]);
	});

	it("stops with a remedy for unusable credentials and for other code", async () => {
		expect(await run({}, { mode: 0o604 })).toMatch(/^trainer.bad_credentials.*chmod 600/);
		expect(await run({ token: "wrong" })).toMatch(/^trainer.bad_token.*althing trainer grant/);
		expect(await run({}, { env: { ALTHING_TRAINER_FOLDER: join(folder, "lib") } })).toMatch(
			/^trainer.changed.*Copy/,
		);
	});

	it("frees its machine when no job needs it", async () => {
		fakeClock();
		const ticking = setInterval(() => vi.advanceTimersByTime(1000), 100);
		// The ticking must stop before the hooks restore the real clock.
		const ended = run({}, { env: { ALTHING_TRAINER_IDLE_MINUTES: "0" } });
		expect(await ended.finally(() => clearInterval(ticking))).toMatch(/^trainer.unneeded/);
	});
});
