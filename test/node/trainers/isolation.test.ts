/** What an isolated Python finds of its environment, its user and its GPU, and what the doctor says about it. */
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readdir, realpath, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { bundlesConfig } from "#node/config/bundles.ts";
import { isolationChecks } from "#node/monitoring/isolationChecks.ts";
import { GpuPool } from "#node/trainers/isolation/gpus.ts";
import { type IsolationOptions, openIsolation } from "#node/trainers/isolation.ts";
import { findPython } from "../../python.ts";

const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const PYTHON = findPython();
const NEVER = new AbortController().signal;
const SLOW = { timeout: 240_000, tags: "slow" };
const run = promisify(execFile);

let base: string;

function optionsWith(settings: object = {}): IsolationOptions {
	const config = bundlesConfig.parse({
		records: { ward: join(base, "ward.csv") },
		python: PYTHON.program,
		readOnly: [SDK],
		environment: { PYTHONPATH: SDK },
		...settings,
	});
	return { config, directory: join(base, "node"), secretFiles: [], log: { warn: () => {} } };
}

/** Opens an isolation, with a function that returns what Python prints in it. */
async function isolate(options: IsolationOptions, closed = NEVER) {
	const folder = await mkdtemp(join(options.directory, "/"));
	const { python, release } = await openIsolation(options, "ward", folder, closed);
	const [program = "", ...given] = python;
	const print = async (code: string) => (await run(program, [...given, "-c", code])).stdout.trim();
	return { print, release };
}

async function link(target: string, path: string): Promise<string> {
	await mkdir(dirname(join(base, path)), { recursive: true });
	await symlink(target, join(base, path));
	return join(base, path);
}

async function script(path: string, text: string): Promise<string> {
	await mkdir(dirname(join(base, path)), { recursive: true });
	await writeFile(join(base, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
	return join(base, path);
}

/** Character devices stand in for two GPUs and their driver. */
async function standInGpus(): Promise<string[]> {
	for (const name of ["nvidiactl", "nvidia-uvm"]) await link("/dev/null", `dev/${name}`);
	return [await link("/dev/zero", "dev/nvidia0"), await link("/dev/full", "dev/nvidia1")];
}

beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-isolation-"));
	await mkdir(join(base, "node"));
	await writeFile(join(base, "ward.csv"), "");
});
afterEach(async () => {
	vi.unstubAllEnvs();
	vi.useRealTimers();
	await rm(base, { recursive: true });
});

describe("an isolated Python", SLOW, () => {
	it("is reached through links to its folder and its program, as uv makes them, and sees nothing beside them", async () => {
		const real = await realpath(PYTHON.program);
		await link(dirname(dirname(real)), "managed/cpython");
		const maker = await link(`../managed/cpython/bin/${real.split("/").at(-1)}`, "bin/python3");
		await script("bin/other", "");
		await run(maker, ["-m", "venv", "--without-pip", "--system-site-packages", join(base, "venv")]);

		const { print } = await isolate(optionsWith({ python: join(base, "venv/bin/python") }));
		expect(await print("import sys; print(sys.prefix)")).toBe(join(base, "venv"));
		expect(await print("import shutil; print(shutil.which('python'))")).toBe(join(base, "venv/bin/python"));
		expect(await print(`import os; print(os.listdir('${base}/bin'))`)).toBe("['python3']");
	});

	it("is reported missing if a script outside its environment starts it", async () => {
		const python = await script("shims/python3", `exec "${PYTHON.program}" "$@"`);
		await expect(isolate(optionsWith({ python }))).rejects.toThrow("Python is missing inside the sandbox");
	});

	it("has a user, a group and a host of its own", async () => {
		const { print } = await isolate(optionsWith());
		const names = `
import getpass, grp, os, pwd, socket
print(getpass.getuser(), os.environ["USER"], pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name)
print(len(pwd.getpwall()), socket.gethostbyname(socket.gethostname()))`;
		expect(await print(names)).toBe("trainer trainer trainer trainer\n1 127.0.0.1");
	});

	it("trains with PyTorch's optimizer and workers, from weights in a Hugging Face cache", async () => {
		const [repository, commit] = ["hub/models--ward--net", "0".repeat(40)];
		await link("../../blobs/1", `${repository}/snapshots/${commit}/weight.txt`);
		for (const [path, text] of Object.entries({ "refs/main": commit, "blobs/1": "3" })) {
			await mkdir(dirname(join(base, repository, path)));
			await writeFile(join(base, repository, path), text);
		}
		const packages = [SDK, process.env.ALTHING_PYTHON_PACKAGES ?? []].flat();
		const environment = { PYTHONPATH: packages.join(":"), HF_HUB_CACHE: join(base, "hub") };

		const { print } = await isolate(optionsWith({ readOnly: [...packages, join(base, "hub")], environment }));
		const training = `
import huggingface_hub, torch
weight = torch.tensor(float(open(huggingface_hub.hf_hub_download("ward/net", "weight.txt")).read()), requires_grad=True)
optimizer = torch.optim.SGD([weight], 0.25)
for batch in torch.utils.data.DataLoader(torch.ones(4), 2, num_workers=2):
    optimizer.zero_grad()
    (weight * batch).sum().backward()
    optimizer.step()
print(weight.item())`;
		expect(await print(training)).toBe("2.0");
	});

	it("has the memory that the operator sets", async () => {
		const { print } = await isolate(optionsWith({ memoryMiB: 1024 }));
		expect(await print("import resource; print(*resource.getrlimit(resource.RLIMIT_DATA))")).toBe(
			`${2 ** 30} ${2 ** 30}`,
		);
	});
});

describe("GPUs", () => {
	const DEVICES = "import glob; print(*sorted(glob.glob('/dev/nvidia*')))";

	it("go to one process each, and to the next when it ends", SLOW, async () => {
		const options = optionsWith({ gpus: await standInGpus() });
		const [first, second] = [await isolate(options), await isolate(options)];
		expect(await first.print(DEVICES)).toBe("/dev/nvidia-uvm /dev/nvidia0 /dev/nvidiactl");
		expect(await first.print("print(open('/dev/nvidia0', 'r+b', 0).write(b'ab'))")).toBe("2");
		expect(await second.print(DEVICES)).toBe("/dev/nvidia-uvm /dev/nvidia1 /dev/nvidiactl");

		const third = isolate(options);
		second.release();
		expect(await (await third).print(DEVICES)).toContain("nvidia1");
	});

	it(
		"let CUDA name its threads, but keep bubblewrap's process and the kernel's settings out of reach",
		SLOW,
		async () => {
			const looks = `
import os
is_writable = lambda path: not os.statvfs(path).f_flag & os.ST_RDONLY
print(*map(is_writable, ["/proc/self/task/2/comm", "/proc/1", "/proc/sys", "/proc/driver"]), os.path.exists("/proc/1/mem"))
print(os.path.exists("/sys/devices/system/cpu"), os.path.exists("/sys/class"))`;
			const [withGpu, without] = [optionsWith({ gpus: await standInGpus() }), optionsWith()];
			expect(await (await isolate(withGpu)).print(looks)).toBe("True False False False False\nTrue False");
			expect(await (await isolate(without)).print(looks)).toBe("False False False False True\nFalse False");
		},
	);

	it("are free again after a failed start, whose error names no path", SLOW, async () => {
		const [gpu] = await standInGpus();
		const options = optionsWith({ gpus: [gpu] });
		await rm(join(base, "dev/nvidia-uvm"));
		await expect(isolate(options)).rejects.toThrow(/^[^/]*a device of the GPU is missing[^/]*$/);

		await link("/dev/null", "dev/nvidia-uvm");
		expect(await (await isolate(options)).print(DEVICES)).toContain("nvidia0");
	});

	it("are named to a container's command", SLOW, async () => {
		const container = ["sh", "-c", 'echo "no $0" >&2; exit 1', "--device=nvidia.com/gpu={gpu}"];
		const [check] = await isolationChecks(optionsWith({ gpus: [3], container }), true);
		expect(check!.detail).toBe(
			"the command in bundles.container does not start (no --device=nvidia.com/gpu=3)",
		);
	});

	it("are awaited in order, for 30 seconds or until the process is stopped", async () => {
		vi.useFakeTimers();
		const [pool, stopped] = [new GpuPool(["a"]), new AbortController()];
		const take = (closed = NEVER) => pool.take(closed).catch((error) => error.code ?? error);
		await take();
		const [aborted, served, late] = [take(stopped.signal), take(), take()];

		stopped.abort("stopped");
		await vi.advanceTimersByTimeAsync(29_999);
		pool.giveBack("a");
		await vi.advanceTimersByTimeAsync(1);
		expect(await Promise.all([aborted, served, late])).toEqual(["stopped", "a", "trainer.no_free_gpu"]);

		pool.giveBack("a");
		expect(await take()).toBe("a");
	});

	it.each([
		[{ gpus: ["/dev/sda"] }, "device files"],
		[{ gpus: ["/dev/nvidia0", "/dev/nvidia0"] }, "each GPU once"],
		[{ gpus: ["0"], container: ["podman"] }, "must contain {gpu}"],
		[{ container: ["podman", "{gpu}"] }, "must contain {gpu}"],
		[{ container: ["podman"], memoryMiB: 64 }, "does not apply"],
	])("are refused with the settings %j", (settings, message) => {
		expect(() => optionsWith(settings)).toThrow(message);
	});
});

describe("the doctor", SLOW, () => {
	it("tries each trainer, and shows paths to the operator only", async () => {
		const options = optionsWith({ records: { ward: join(base, "ward.csv"), lab: join(base, "lab.csv") } });
		const missing = "the path in bundles.records does not exist";
		expect(await isolationChecks(options, true)).toMatchObject([
			{ name: "sent code ward", state: "ok", detail: "isolated by bubblewrap" },
			{ name: "sent code lab", state: "failed", detail: `${missing} (${base}/lab.csv)` },
		]);
		expect((await isolationChecks(options, false))[1]!.detail).toBe(missing);
		expect(await readdir(join(base, "node/sandboxes"))).toEqual([]);
	});

	it("names an old bubblewrap, and a Python without the SDK", async () => {
		expect(await isolationChecks(optionsWith({ environment: {} }), false)).toMatchObject([
			{ detail: "Python's environment lacks althing-node", remedy: expect.stringContaining("sdk/python") },
		]);

		await script("old/bwrap", '[ "$1" = --version ] && echo bubblewrap 0.6.1');
		vi.stubEnv("PATH", `${base}/old:${process.env.PATH}`);
		expect(await isolationChecks(optionsWith(), false)).toMatchObject([{ detail: "bubblewrap is too old" }]);
	});

	it("tries CUDA on each GPU", async () => {
		const gpus = await standInGpus();
		await rm(gpus[1]!);
		const driverWith = async (count: number) => {
			const driver = `type("", (), {"cuInit": lambda _: 0, "cuDeviceGetCount": lambda found: setattr(found._obj, "value", ${count})})`;
			await mkdir(join(base, "site"), { recursive: true });
			await writeFile(
				join(base, "site/sitecustomize.py"),
				`import ctypes\nctypes.CDLL = lambda _: ${driver}\n`,
			);
			const environment = { PYTHONPATH: `${SDK}:${base}/site` };
			return isolationChecks(optionsWith({ gpus, readOnly: [SDK, join(base, "site")], environment }), true);
		};

		expect(await driverWith(1)).toMatchObject([
			{ state: "ok" },
			{ name: `GPU ${gpus[0]}`, state: "ok" },
			{ state: "failed", detail: `a device of the GPU is missing (${gpus[1]})` },
		]);
		expect((await driverWith(2))[1]).toMatchObject({
			state: "failed",
			detail: "in the sandbox, CUDA finds 2 GPUs instead of one",
		});
	});
});
