/** NVIDIA's GPUs: who has which, and what CUDA needs of the machine. No hardware has run this. */

import { existsSync } from "node:fs";
import { open, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { locateShipped } from "../../installation.ts";
import { Obstacle } from "./obstacle.ts";

/** The driver's devices, which lie beside those of its GPUs. */
const DRIVER_DEVICES = ["nvidiactl", "nvidia-uvm"];
/** CUDA 12.8 fails without it, but older drivers do not create it. */
const NEWER_DEVICE = "nvidia-uvm-tools";
/** Long enough for the process of a finished job to end. */
const WAIT_MS = 30_000;

/** CUDA reads whether its modules are loaded, and how processors and memory are laid out. */
export const CUDA_SYSFS = [
	"/sys/module/nvidia",
	"/sys/module/nvidia_uvm",
	"/sys/devices/system/cpu",
	"/sys/devices/system/memory",
	"/sys/devices/system/node",
];

/**
 * Returns the device files that a process needs for one GPU.
 * @throws Obstacle if this node cannot open one
 */
export async function findDevices(gpu: string): Promise<string[]> {
	const beside = (name: string) => join(dirname(gpu), name);
	const devices = [
		gpu,
		...DRIVER_DEVICES.map(beside),
		...[beside(NEWER_DEVICE)].filter((one) => existsSync(one)),
	];
	const deployment = `Under systemd, install ${locateShipped("configs/althing-gpu.conf")}. In a container, pass the GPU to it`;

	for (const path of devices) {
		const status = await stat(path).catch(() => undefined);
		if (!status?.isCharacterDevice()) {
			const remedy = `check bundles.gpus, and create the devices with \`nvidia-modprobe -c 0 -u\` before the node starts. ${deployment}`;
			throw new Obstacle({ what: "a device of the GPU is missing", remedy }, { path });
		}
		// A control group's rule shows only when the device is opened.
		const handle = await open(path, "r+").catch(({ code }: NodeJS.ErrnoException) => {
			const remedy = `let the node's user read and write it. ${deployment}`;
			throw new Obstacle(
				{ what: "a device of the GPU cannot be opened", remedy },
				{ path, output: `${code}` },
			);
		});
		await handle.close();
	}
	return devices;
}

/** Gives each GPU to one process at a time, in order of arrival. */
export class GpuPool {
	readonly #free: string[];
	readonly #waiting = new Set<(gpu: string) => void>();

	constructor(gpus: readonly string[]) {
		this.#free = [...gpus];
	}

	/**
	 * Takes a GPU, which the caller gives back once. The wait is short, because a job keeps its GPU for hours, and code
	 * outside a job holds up all other such code meanwhile. A job's process tries again by itself.
	 * @throws AlthingError `trainer.no_free_gpu`, or the reason of `closed`
	 */
	async take(closed: AbortSignal): Promise<string> {
		closed.throwIfAborted();
		const free = this.#free.shift();
		if (free !== undefined) return free;

		const { promise, resolve, reject } = Promise.withResolvers<string>();
		const leave = (reason: unknown) => {
			this.#waiting.delete(resolve);
			reject(reason);
		};
		const onClosed = () => leave(closed.reason);
		const timer = setTimeout(() => leave(noFreeGpu()), WAIT_MS);
		closed.addEventListener("abort", onClosed);
		this.#waiting.add(resolve);
		return promise.finally(() => {
			clearTimeout(timer);
			closed.removeEventListener("abort", onClosed);
		});
	}

	giveBack(gpu: string): void {
		const [next] = this.#waiting;
		if (next === undefined) {
			this.#free.push(gpu);
			return;
		}
		this.#waiting.delete(next);
		next(gpu);
	}
}

function noFreeGpu(): AlthingError {
	return new AlthingError(
		"trainer.no_free_gpu",
		"other code is using every GPU of this node. Wait until its job has ended, or abort that job",
	);
}
