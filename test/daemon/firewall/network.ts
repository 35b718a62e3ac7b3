/**
 * A firewalled network in Linux network namespaces. Nothing in it is connected to the host's own network.
 *
 * ```text
 * members --- gateway (nftables, tinyproxy) --- relay.example.org, standby.example.org
 * ```
 *
 * The gateway routes, but its firewall lets members reach only the proxy's port. Only the gateway resolves names.
 *
 * The namespaces have no names and exist only while their processes do. The kernel ends those with the test's
 * process, so even a test that is killed leaves no interface or rule behind.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const PROXY = { address: "10.77.0.1:3128", user: "althing", password: "proxy-secret" };

const PATH = `${process.env.PATH}:/usr/sbin:/sbin`;

/** Packets are rejected rather than dropped, so that a probe needs no timeout. */
const writeRules = (outside: readonly string[]) => `table inet firewall {
	counter blocked {}
	chain block {
		meta l4proto tcp counter name blocked reject with tcp reset
		meta l4proto udp counter name blocked reject
	}
	chain input {
		type filter hook input priority 0; policy drop;
		iifname { lo, ${outside.map((machine) => `to-${machine}`).join(", ")} } accept
		tcp dport 3128 accept
		jump block
	}
	chain forward {
		type filter hook forward priority 0; policy drop;
		jump block
	}
}
`;

const PROXY_CONFIGURATION = `Listen 10.77.0.1
Port 3128
Timeout 600
LogLevel Info
BasicAuth ${PROXY.user} ${PROXY.password}
ConnectPort 443
`;

const PROGRAMS = ["ip", "nft", "nsenter", "openssl", "setpriv", "tinyproxy", "unshare"];
const RESOLVER_FILES = ["hosts", "nsswitch.conf", "resolv.conf"];
const FORWARD = "echo 1 > /proc/sys/net/ipv4/ip_forward";

/** Returns why the network cannot be built here. */
export function reasonToSkip(): string | undefined {
	const works = (script: string) => spawnSync("sh", ["-c", script], { env: { PATH } }).status === 0;
	const missing = PROGRAMS.filter((program) => !works(`command -v ${program}`));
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

export class FirewalledNetwork {
	/** Has one working directory per machine. */
	readonly directory: string;
	/** The process that holds each machine's network and mount namespaces. */
	readonly #holders = new Map<string, ChildProcess>();
	readonly #machines: readonly string[];
	readonly #outside: readonly string[];
	readonly #running = new Set<Running>();
	#proxy: Running | undefined;

	private constructor(directory: string, members: readonly string[], outside: readonly string[]) {
		this.#machines = [...outside, ...members];
		this.#outside = outside;
		this.directory = directory;
	}

	/**
	 * Builds the gateway and the other machines, and starts the proxy. Cleans up if that fails.
	 * @param outside the machines outside the firewall. Each is named MACHINE.example.org.
	 */
	static async build(members: readonly string[], outside = ["relay", "standby"]): Promise<FirewalledNetwork> {
		const network = new FirewalledNetwork(
			await mkdtemp(join(tmpdir(), "althing-firewall-")),
			members,
			outside,
		);
		try {
			await network.#wire();
			return network;
		} catch (error) {
			await network.remove();
			throw error;
		}
	}

	addressOf(machine: string): string {
		return `${this.#subnetOf(machine)}.2`;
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

	/** Starts the proxy, or restarts it. @param allowed the only hosts that it tunnels to, if it has an allow-list */
	async startProxy(allowed?: readonly string[]): Promise<void> {
		await this.#proxy?.kill();
		const list = join(this.directory, "gateway/allowed.txt");
		await writeFile(list, (allowed ?? []).map((host) => `^${host}$\n`).join(""));
		const filter = allowed === undefined ? "" : `Filter "${list}"\nFilterDefaultDeny Yes\n`;
		await writeFile(join(this.directory, "gateway/proxy.conf"), PROXY_CONFIGURATION + filter);
		this.#proxy = this.start("gateway", "exec tinyproxy -d -c proxy.conf");
		await this.#proxy.untilPrinted("Accepting connections");
	}

	/** Returns the number of TCP and UDP packets that the firewall has rejected. */
	async blockedPackets(): Promise<number> {
		const listed = await this.run("gateway", "nft list counter inet firewall blocked");
		return Number(/packets (\d+)/.exec(listed)?.[1]);
	}

	/** Ends all processes, which deletes the namespaces with their links and rules. */
	async remove(): Promise<void> {
		await Promise.all([...this.#running].map((running) => running.kill()));
		await rm(this.directory, { recursive: true, force: true });
	}

	#subnetOf(machine: string): string {
		return `10.77.${this.#machines.indexOf(machine)}`;
	}

	async #wire(): Promise<void> {
		const hosts = this.#outside.map((machine) => `${this.addressOf(machine)} ${machine}.example.org\n`);
		await this.#addMachine("gateway", hosts.join(""));
		for (const machine of this.#machines) await this.#attach(machine);
		await writeFile(join(this.directory, "gateway/rules.nft"), writeRules(this.#outside));
		await this.run("gateway", `${FORWARD} && nft --file rules.nft`);
		await this.startProxy();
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
