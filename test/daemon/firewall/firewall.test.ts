/** Four members that can reach only a web proxy work together through two relays. The tests run in order. */
import { copyFile, readFile, writeFile } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { stringify } from "yaml";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { digitsJob, digitsSlice } from "../fleet.ts";
import { type Running, reasonToSkip } from "../routedNetwork.ts";
import { FIREWALL_PROGRAMS, FirewalledNetwork, PROXY } from "./network.ts";
import { installAlthing, Operator, saveTranscript } from "./operator.ts";

const NAMES = ["A", "B", "C", "D"];
const ROUNDS = 10;
const RELAY = "relay.example.org";
/** The commands of the manual. */
const MANUAL = {
	address: `althing relay --announce /dns4/${RELAY}/tcp/443/wss --print-address`,
	founder: 'althing init --organization "Hospital A" --no-listen --relay ADDRESS',
	relay:
		"althing relay --federation ID --listen /ip4/0.0.0.0/tcp/443/wss --certificate fullchain.pem --key privkey.pem",
};
const RULES = { privacyFloor: { allowExactResults: true } };
const PATIENTS = {
	name: "patients",
	key: "id",
	label: { kind: "none" },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
};

let network: FirewalledNetwork;
let host: Operator;
let standbyHost: Operator;
let members: [Operator, Operator, Operator, Operator];
let relayCommand: string;
let relay: Running;
let blockedByProbes: number;
const nodes = new Map<Operator, { process: Running; client: RpcClient }>();

const clientOf = (member: Operator) => nodes.get(member)!.client;
const eventually = <Value>(check: () => Promise<Value>) =>
	vi.waitFor(check, { timeout: 60_000, interval: 200 });
const each = <Value>(act: (member: Operator, index: number) => Promise<Value>) =>
	Promise.all(members.map(act));
const proxyUrl = (password = PROXY.password) => `http://${PROXY.user}:${password}@${PROXY.address}`;

/** Member i has 200 patients, of whom it shares the last 50 with the next member. */
function patientsOf(index: number): { id: string; age: number }[] {
	return Array.from({ length: 200 }, (_, row) => 150 * index + row).map((n) => ({
		id: `P${n}`,
		age: (n * 7) % 90,
	}));
}

async function startNode(member: Operator): Promise<void> {
	await nodes.get(member)?.process.kill();
	const process = await member.starts("althing start", "althing is running");
	nodes.set(member, { process, client: await member.client() });
}

function untilLinks(count: number): Promise<unknown> {
	return each((member) =>
		eventually(async () => {
			const { peers } = await clientOf(member).call("peer.list", {});
			expect(peers.filter((peer) => peer.member && peer.connected)).toHaveLength(count);
		}),
	);
}

function untilJob(member: Operator, job: string, wanted: (detail: JobDetail) => boolean): Promise<JobDetail> {
	return eventually(async () => {
		const detail = await clientOf(member).call("job.show", { job });
		expect(wanted(detail), `${member.machine}: ${detail.state} ${detail.round} ${detail.reason}`).toBe(true);
		return detail;
	});
}

/** Resolves with the id of the job of this technique, once it has reached the member. */
function jobAt(member: Operator, technique: string): Promise<string> {
	return eventually(async () => {
		const { jobs } = await clientOf(member).call("job.list", {});
		const found = jobs.find((job) => job.technique === technique);
		if (found === undefined) throw new Error(`${member.machine} has no ${technique} job`);
		return found.id;
	});
}

function approve(technique: string, approvers: readonly Operator[]): Promise<unknown> {
	const one = async (member: Operator) =>
		member.types(`althing job approve ${(await jobAt(member, technique)).slice(0, 12)}`);
	return Promise.all(approvers.map(one));
}

const isCompleted = ({ state }: JobDetail) => state === "completed";

it("the manual gives the commands that the operators type", async () => {
	const page = await readFile(new URL("../../../docs/how-to/firewalls.md", import.meta.url), "utf8");
	for (const command of Object.values(MANUAL)) expect(page).toContain(command);
});

const skipped = reasonToSkip(FIREWALL_PROGRAMS);

describe.skipIf(skipped)(`behind a proxy${skipped ? ` (skipped: ${skipped})` : ""}`, () => {
	beforeAll(async () => {
		network = await FirewalledNetwork.build(NAMES);
		await installAlthing(network);
		host = new Operator(network, "relay");
		standbyHost = new Operator(network, "standby");
		members = NAMES.map((name) => new Operator(network, name)) as typeof members;
		const create = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2";
		await network.run("relay", `${create} -subj /CN=Authority -keyout ca.key -out ca.pem`);
		const authority = `-CA '${host.path("ca.pem")}' -CAkey '${host.path("ca.key")}'`;
		for (const { machine } of [host, standbyHost]) {
			const extensions = `-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:${machine}.example.org`;
			const files = "-keyout privkey.pem -out fullchain.pem";
			await network.run(machine, `${create} -subj /CN=${machine} ${files} ${authority} ${extensions}`);
		}
		await each(async (member, index) => {
			const rows = patientsOf(index).map(({ id, age }) => `${id},${age}\n`);
			await copyFile(host.path("ca.pem"), member.path("ca.pem"));
			await writeFile(member.path("digits.csv"), digitsSlice(index, NAMES.length));
			await writeFile(member.path("patients.csv"), `id,age\n${rows.join("")}`);
			await writeFile(member.path("patients.yaml"), stringify(PATIENTS));
		});
	});

	afterAll(async () => {
		await network?.remove();
		await saveTranscript(
			[...nodes].map(([{ machine }, { process }]) => `Log of ${machine}:\n${process.output()}`),
		);
	});

	it("a founder and a relay start", async () => {
		const [a] = members;
		const addresses = await Promise.all([
			host.types(MANUAL.address),
			standbyHost.types(MANUAL.address.replace("relay.", "standby.")),
		]);
		const founder = MANUAL.founder.replace("ADDRESS", addresses.map((line) => line.trim()).join(" --relay "));
		await each(async (member) => {
			const init = `althing init --organization "Hospital ${member.machine}" --no-listen`;
			await member.types(member === a ? founder : init);
			await member.types(`echo "outbound: { certificateAuthorities: [../ca.pem] }" >> data/node.yaml`);
			await member.types("sed -i 's/techniques: \\[/&psi, /' data/node.yaml");
			member.export("HTTPS_PROXY", proxyUrl(member.machine === "D" ? "mistyped" : undefined));
			await startNode(member);
		});
		await writeFile(a.path("rules.yaml"), stringify(RULES));
		const [, id] = /^id: +(\w+)$/m.exec(
			await a.types("althing federation create cardio --rules rules.yaml"),
		)!;
		relayCommand = MANUAL.relay.replace("ID", id!);
		relay = await host.starts(relayCommand, "the relay is running");
	});

	it("members reach neither the relay, nor each other, nor a name server, nor other ports", async () => {
		const connects = (host: string, port: number) => `bash -c 'echo > /dev/tcp/${host}/${port}'`;
		await network.run("gateway", connects(RELAY, 443));
		expect(await network.blockedPackets()).toBe(0);
		await each(async ({ machine }, index) => {
			const neighbor = network.addressOf(NAMES[(index + 1) % NAMES.length]!);
			const probes = [
				connects(network.addressOf("relay"), 443),
				connects(neighbor, 4001),
				`getent hosts ${RELAY}`,
			];
			for (const probe of probes) await expect(network.run(machine, probe)).rejects.toThrow("ended with");
		});
		blockedByProbes = await network.blockedPackets();
		expect(blockedByProbes).toBeGreaterThanOrEqual(3 * NAMES.length);
		const login = Buffer.from(`${PROXY.user}:${PROXY.password}`).toString("base64");
		const request = `CONNECT ${RELAY}:4001 HTTP/1.1\\r\\nProxy-Authorization: Basic ${login}\\r\\n\\r\\n`;
		const ask = `exec 3<>/dev/tcp/${PROXY.address.replace(":", "/")}; printf "${request}" >&3; head -1 <&3`;
		expect(await network.run("B", `bash -c '${ask}'`)).toContain(" 403 ");
	});

	it("the others join, one of them after join has pointed at its proxy login", async () => {
		const [a, ...others] = members;
		await nodes.get(a)!.process.untilPrinted("reachable through a relay");
		await Promise.all(
			others.map(async (member) => {
				const ticket = `${member.machine}.ticket`;
				await a.types(`althing federation invite "Hospital ${member.machine}" > ${ticket}`);
				await copyFile(a.path(ticket), member.path(ticket));
				const join = `althing federation join --ticket-file ${ticket}`;
				if (member.machine === "D") {
					await member.types(`${join} --wait 2`, 1);
					await nodes.get(member)!.process.untilPrinted("Cannot reach");
					expect(await member.types("althing doctor", 1)).toMatch(/the proxy step failed .*\n.*Basic login/);
					member.export("HTTPS_PROXY", proxyUrl());
					await startNode(member);
				}
				expect(await member.types(join)).toContain("waiting for the members' approval");
			}),
		);
		const pending = await a.types("althing federation pending");
		await a.types(`althing federation approve ${pending.match(/^\w+(?= +join)/gm)!.join(" ")}`);
		await untilLinks(3);
		const { charterHash } = await clientOf(a).call("federation.show", {});
		await each((member) => member.types(`althing federation confirm ${charterHash}`));
		expect(await members[3].types("althing peers")).not.toContain("Cannot reach");
	});

	it("training continues when the relay that carries every link is killed", async () => {
		const [a, ...others] = members;
		const [standby] = await Promise.all([
			standbyHost.starts(relayCommand, "the relay is running"),
			each((member) => member.types("althing data add digits-8x8 digits.csv --schema digits-8x8")),
		]);
		await each((member) =>
			eventually(async () =>
				expect((await clientOf(member).call("node.status", {})).addresses.join()).toContain("standby"),
			),
		);
		await writeFile(a.path("training.yaml"), stringify(digitsJob({ rounds: ROUNDS, phaseTimeoutMs: 5_000 })));
		await a.types("althing job submit training.yaml");
		const job = await jobAt(a, "federated_learning");
		const failOver = async () => {
			await untilJob(a, job, ({ round }) => round >= 1);
			await relay.kill();
			await each((member) => nodes.get(member)!.process.untilPrinted("peer lost"));
			const { round: before } = await clientOf(a).call("job.show", { job });
			await untilJob(a, job, ({ round }) => round >= before + 2);
			await standby.kill();
		};
		await Promise.all([approve("federated_learning", others), failOver()]);
	});

	it("training waits while both relays are down, and completes after one has restarted", async () => {
		const [a, b] = members;
		const job = await jobAt(a, "federated_learning");
		await untilLinks(0);
		expect((await clientOf(a).call("job.show", { job })).round).toBeLessThan(ROUNDS - 1);
		await nodes.get(b)!.process.untilPrinted("could not resolve or reach");
		expect(await b.types("althing doctor", 1)).toContain(`whether ${RELAY}:443 is up`);

		relay = await host.starts(relayCommand, "the relay is running");
		await b.types(`althing job watch ${job.slice(0, 12)} --timeout 90`);
		const ends = await each((member) => untilJob(member, job, isCompleted));
		expect(ends.map(({ round }) => round)).toEqual(NAMES.map(() => ROUNDS));
		const hashes = await each(async (member) => (await clientOf(member).call("model.show", { job })).hash);
		expect(new Set(hashes).size).toBe(1);
		await untilLinks(3);
	});

	it("PSI finds the shared patients", async () => {
		const [a, b, ...others] = members;
		await each((member) => member.types("althing data add patients patients.csv --schema patients.yaml"));
		const psi = 'althing psi --data patients --with "Hospital B" --timeout 90';
		await Promise.all([a.types(psi), approve("psi", [b, ...others])]);
		const job = await jobAt(a, "psi");
		const shared = patientsOf(0)
			.slice(150)
			.map(({ id }) => id);
		for (const member of [a, b]) {
			const { answer } = await untilJob(member, job, isCompleted);
			const keys = (await readFile(answer?.file as string, "utf8")).match(/P\d+/g);
			expect(keys?.sort()).toEqual(shared.sort());
		}
	});

	it("MPC computes the sum of all ages", async () => {
		const [a, b, ...others] = members;
		const program = { name: "sum", column: "age", bounds: [0, 110] };
		const spec = { name: "ages", technique: "secure_mpc", data: { set: "patients" }, program };
		await writeFile(a.path("mpc.yaml"), stringify({ ...spec, privacy: { mechanism: "none" } }));
		await a.types("althing job submit mpc.yaml");
		await approve("secure_mpc", [b, ...others]);
		const job = await jobAt(a, "secure_mpc");
		await b.types(`althing job watch ${job.slice(0, 12)} --timeout 90`);
		const sum = NAMES.flatMap((_, index) => patientsOf(index)).reduce((total, { age }) => total + age, 0);
		for (const { answer } of await each((member) => untilJob(member, job, isCompleted)))
			expect(answer).toMatchObject({ sum: expect.closeTo(sum, 0) });
	});

	it("no node has tried to get around the proxy, or logged its login", async () => {
		const printed = await members[1].types("althing doctor");
		for (const text of [
			"all 3 other members are connected",
			"only through a relay",
			"No inbound port is needed",
		])
			expect(printed).toContain(text);
		expect(await network.blockedPackets()).toBe(blockedByProbes);
		for (const { process } of nodes.values()) expect(process.output()).not.toContain(PROXY.password);
	});
});
