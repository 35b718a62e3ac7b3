/**
 * Machines in Linux network namespaces, each linked to one more, the `gateway`, which routes between them. Nothing in
 * it is connected to the host's own network.
 *
 * The namespaces have no names and exist only while their processes do. The kernel ends those with the test's
 * process, so even a test that is killed leaves no interface or rule behind.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

const PATH = `${process.env.PATH}:/usr/sbin:/sbin`;

const PROGRAMS = ["ip", "nft", "nsenter", "setpriv", "unshare"];
const RESOLVER_FILES = ["hosts", "nsswitch.conf", "resolv.conf"];
const FORWARD = "echo 1 > /proc/sys/net/ipv4/ip_forward";

/**
 * Returns why the network cannot be built here.
 * @param programs what the test needs in addition
 */
export function reasonToSkip(programs: readonly string[] = []): string | undefined {
	const works = (script: string) => spawnSync("sh", ["-c", script], { env: { PATH } }).status === 0;
	const missing = [...PROGRAMS, ...programs].filter((program) => !works(`command -v ${program}`));
	if (missing.length > 0) return `it needs ${missing.join(", ")}`;
	const probes = [
		"mount --bind /etc/hosts /etc/hosts",
		FORWARD,
		"ip link add type veth",
		"nft add table inet probe",
	];
	if (works(`unshare --net --mount sh -c '${probes.join(" && ")}'`)) return undefined;
	return "it needs the privilege to create network namespaces with veth links and nftables";
}

export interface Outcome {
	readonly code: number | null;
	readonly stdout: string;
	readonly stderr: string;
}

/** A process in a namespace. */
export interface Running {
	readonly ended: Promise<Outcome>;
	/** Returns what it has written so far, to both streams. */
	output(): string;
	/** Resolves once the output contains `text`, and rejects if the process ends first. */
	untilPrinted(text: string): Promise<void>;
	kill(): Promise<Outcome>;
}

export class RoutedNetwork {
	/** Has one working directory per machine. */
	readonly directory: string;
	/** The process that holds each machine's network and mount namespaces. */
	readonly #holders = new Map<string, ChildProcess>();
	readonly #machines: readonly string[];
	readonly #running = new Set<Running>();

	/** Creates only the directory. {@link wire} creates the machines. */
	constructor(machines: readonly string[]) {
		this.#machines = machines;
		this.directory = mkdtempSync(join(tmpdir(), "althing-network-"));
	}

	/**
	 * Creates the gateway and the other machines. Call {@link remove} even if this fails.
	 * @param hosts lines for the gateway's /etc/hosts
	 */
	async wire(hosts = ""): Promise<void> {
		await this.#addMachine("gateway", hosts);
		for (const machine of this.#machines) await this.#attach(machine);
		await this.run("gateway", FORWARD);
	}

	addressOf(machine: string): string {
		return `${this.#subnetOf(machine)}.2`;
	}

	/** Returns a command that moves to a machine's network, and then replaces itself with the command in its arguments. */
	launcherFor(machine: string): string[] {
		return ["setpriv", "--pdeathsig=KILL", "nsenter", `--target=${this.#pidOf(machine)}`, "--net"];
	}

	/** Starts a shell command on a machine, in its directory. One that keeps running must begin with `exec`. */
	start(machine: string, command: string, environment: Record<string, string> = {}): Running {
		const enter = ["nsenter", `--target=${this.#pidOf(machine)}`, "--net", "--mount", "--wd"];
		return this.#follow(this.#spawn(machine, [...enter, "sh", "-c", command], environment));
	}

	/** Runs a shell command and returns its output. @throws if it fails */
	async run(machine: string, command: string): Promise<string> {
		const { code, stdout, stderr } = await this.start(machine, command).ended;
		if (code !== 0) throw new Error(`${machine}: ${command} ended with ${code}: ${stderr}`);
		return stdout;
	}

	/** Ends all processes, which deletes the namespaces with their links and rules. */
	async remove(): Promise<void> {
		await Promise.all([...this.#running].map((running) => running.kill()));
		await rm(this.directory, { recursive: true, force: true });
	}

	#subnetOf(machine: string): string {
		return `10.77.${this.#machines.indexOf(machine)}`;
	}

	async #attach(machine: string): Promise<void> {
		await this.#addMachine(machine);
		const [link, subnet] = [`to-${machine}`, this.#subnetOf(machine)];
		const ip = (on: string, ...commands: string[]) => this.run(on, `ip ${commands.join(" && ip ")}`);
		await ip(
			"gateway",
			`link add name ${link} type veth peer name eth0 netns ${this.#pidOf(machine)}`,
			`address add ${subnet}.1/24 dev ${link}`,
			`link set ${link} up`,
		);
		await ip(
			machine,
			`address add ${subnet}.2/24 dev eth0`,
			"link set eth0 up",
			`route add default via ${subnet}.1`,
		);
	}

	/** Creates a machine's namespaces, in which it has its own resolver files. */
	async #addMachine(machine: string, hosts = ""): Promise<void> {
		const directory = join(this.directory, machine);
		await mkdir(directory);
		await writeFile(join(directory, ".hosts"), `127.0.0.1 localhost\n${hosts}`);
		await writeFile(join(directory, ".nsswitch.conf"), "hosts: files dns\n");
		await writeFile(join(directory, ".resolv.conf"), "nameserver 10.77.0.1\noptions timeout:1 attempts:1\n");
		const mounts = RESOLVER_FILES.map((file) => `mount --bind .${file} /etc/${file}`);
		const script = [...mounts, "ip link set lo up", "echo isolated", "exec sleep infinity"].join(" && ");
		const holder = this.#spawn(machine, ["unshare", "--net", "--mount", "sh", "-c", script]);
		await this.#follow(holder).untilPrinted("isolated");
		this.#holders.set(machine, holder);
	}

	/** @throws if the holder has ended, because its id could then belong to a process in the host's network */
	#pidOf(machine: string): number {
		const holder = this.#holders.get(machine);
		if (holder === undefined || !isAlive(holder)) throw new Error(`the machine ${machine} does not exist`);
		return holder.pid;
	}

	#spawn(machine: string, command: string[], environment: Record<string, string> = {}): ChildProcess {
		return spawn("setpriv", ["--pdeathsig=KILL", ...command], {
			cwd: join(this.directory, machine),
			env: { ...environment, PATH: `${join(this.directory, "bin")}:${PATH}` },
			stdio: ["ignore", "pipe", "pipe"],
			// Its own process group, so that `kill` also ends what the shell started.
			detached: true,
		});
	}

	#follow(child: ChildProcess): Running {
		const running = follow(child);
		this.#running.add(running);
		child.once("close", () => this.#running.delete(running));
		return running;
	}
}

function isAlive(child: ChildProcess): child is ChildProcess & { pid: number } {
	return child.pid !== undefined && child.exitCode === null && child.signalCode === null;
}

function follow(child: ChildProcess): Running {
	const written = { stdout: "", stderr: "" };
	const output = (): string => written.stdout + written.stderr;
	for (const stream of ["stdout", "stderr"] as const)
		child[stream]?.setEncoding("utf8").on("data", (text: string) => {
			written[stream] += text;
			child.emit("printed");
		});
	const ended = once(child, "close").then(([code]): Outcome => ({ code, ...written }));
	return {
		ended,
		output,
		async untilPrinted(text) {
			while (!output().includes(text)) {
				const isOver = await Promise.race([once(child, "printed").then(() => false), ended]);
				if (isOver && !output().includes(text)) throw new Error(`ended before "${text}": ${output()}`);
			}
		},
		kill() {
			if (isAlive(child)) process.kill(-child.pid, "SIGKILL");
			return ended;
		},
	};
}
