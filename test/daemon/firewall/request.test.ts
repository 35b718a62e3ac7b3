/**
 * A network team applies the requests that `althing doctor` prints, and nothing else, until three members are connected.
 * The tests run in order.
 *
 * ```text
 * N (behind NAT) ---+
 *                   +--- gateway (drops everything at first) --- hub.example.org
 * P (has a proxy) --+
 * ```
 */
import { appendFile, copyFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { ReachReport } from "#node/api/operations/reach.ts";
import { type Running, reasonToSkip } from "../routedNetwork.ts";
import { FIREWALL_PROGRAMS, FirewalledNetwork, PROXY } from "./network.ts";
import { installAlthing, Operator, saveTranscript } from "./operator.ts";

const HUB = "hub.example.org";
/** The address that the gateway gives to N's connections. */
const OUTSIDE = "10.77.200.1";

const RULES = `flush ruleset
table ip firewall {
	chain input {
		type filter hook input priority 0; policy drop;
		iifname { lo, to-hub } ip daddr != ${OUTSIDE} accept
		udp dport 53 reject
	}
	chain outbound {
		type filter hook forward priority 0; policy drop;
		ct state established,related accept
		iifname to-hub accept
	}
	chain inbound {
		type filter hook forward priority 1; policy drop;
		ct state established,related accept
		oifname to-hub accept
	}
	chain forwards {
		type nat hook prerouting priority -100;
	}
	chain translate {
		type nat hook postrouting priority 100;
		iifname to-N snat to ${OUTSIDE}
	}
}
`;

let network: FirewalledNetwork;
let hub: Operator;
let behindNat: Operator;
let behindProxy: Operator;
const nodes = new Map<Operator, Running>();

const eventually = <Value>(check: () => Promise<Value>) =>
	vi.waitFor(check, { timeout: 60_000, interval: 200 });

async function startNode(operator: Operator): Promise<void> {
	await nodes.get(operator)?.kill();
	nodes.set(operator, await operator.starts("althing start", "althing is running"));
}

async function testReach(operator: Operator): Promise<ReachReport> {
	return (await operator.client()).call("peer.test", {});
}

/** Does what the printed text asks for, and returns the titles of its rules. */
async function applyRequest(printed: string, { machine }: Operator): Promise<string[]> {
	expect(printed).not.toContain(PROXY.password);
	const nft = (rule: string) => network.run("gateway", `nft add rule ip firewall ${rule}`);
	const addressOf = (host: string) => (host === HUB ? network.addressOf("hub") : host);
	const titles: string[] = [];
	for (const [, title = "", body = ""] of printed.matchAll(/^\d+\. (.+)\n((?: {3}.+\n)+)/gm)) {
		const read = (label: string) => new RegExp(`^ {3}${label}: +([^\\s,/]+)`, "m").exec(body)?.[1] ?? "";
		const [source, destination, port] = [read("Source"), read("Destination"), read("Port")];
		titles.push(title);

		if (title.includes("allow-list")) {
			expect(read("Proxy")).toBe(PROXY.address);
			await network.startProxy([destination]);
		} else if (read("Direction") === "inbound") {
			const [outside, outsidePort] = read("Forward from").split(":");
			await nft(`forwards ip daddr ${outside} tcp dport ${outsidePort} dnat to ${destination}:${port}`);
			await nft(`inbound ip daddr ${destination} tcp dport ${port} accept`);
		} else {
			const hosts = join(network.directory, machine, ".hosts");
			if (title.includes("resolve")) await appendFile(hosts, `${addressOf(destination)} ${destination}\n`);
			const match = `ip saddr ${source} meta l4proto tcp ct original ip daddr ${addressOf(destination)} ct original proto-dst ${port}`;
			await nft(`${PROXY.address.startsWith(`${destination}:`) ? "input" : "outbound"} ${match} accept`);
		}
	}
	return titles;
}

async function invite(operator: Operator): Promise<void> {
	const file = `${operator.machine}.ticket`;
	await hub.types(`althing federation invite "Hospital ${operator.machine}" > ${file}`);
	await copyFile(hub.path(file), operator.path("ticket"));
}

const skipped = reasonToSkip(FIREWALL_PROGRAMS);

describe.skipIf(skipped)(`the firewall request${skipped ? ` (skipped: ${skipped})` : ""}`, () => {
	beforeAll(async () => {
		network = await FirewalledNetwork.build(["N", "P"], ["hub"]);
		await writeFile(join(network.directory, "gateway/closed.nft"), RULES);
		await network.run("gateway", `ip address add ${OUTSIDE}/32 dev lo && nft --file closed.nft`);
		await network.startProxy(["updates.example.org"]);
		await installAlthing(network);
		[hub, behindNat, behindProxy] = ["hub", "N", "P"].map((name) => new Operator(network, name)) as [
			Operator,
			Operator,
			Operator,
		];

		const create = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90";
		await network.run(
			"hub",
			`${create} -subj /CN=hub -keyout key.pem -out hub.pem -addext subjectAltName=DNS:${HUB}`,
		);
		await Promise.all([
			hub.types('althing init --organization "Hospital H"'),
			behindNat.types('althing init --organization "Hospital N"'),
			behindProxy.types('althing init --organization "Hospital P" --no-listen'),
		]);
		await hub.configure("network", {
			announce: [`/dns4/${HUB}/tcp/4001`, `/dns4/${HUB}/tcp/443/wss`],
			webSocket: {
				listen: ["/ip4/0.0.0.0/tcp/443/wss"],
				tls: { certificate: "../hub.pem", key: "../key.pem" },
			},
		});
		await behindProxy.configure("outbound", { certificateAuthorities: [hub.path("hub.pem")] });
		behindProxy.export("HTTPS_PROXY", `http://${PROXY.user}:${PROXY.password}@${PROXY.address}`);
		await Promise.all([hub, behindNat, behindProxy].map(startNode));
		// The test must use the proxy of the service, not that of the shell.
		behindProxy.export("HTTPS_PROXY", "");
		await hub.types("althing federation create cardio");
	});

	afterAll(async () => {
		await network?.remove();
		await saveTranscript(
			[...nodes].map(([{ machine }, node]) => `Log of ${machine}:\n${node.output()}`),
			"firewall-request.txt",
		);
	});

	it("opens the way to a ticket's address for a node behind NAT, before it joins", async () => {
		await invite(behindNat);
		const printed = await behindNat.types("althing doctor --ticket-file ticket", 1);
		expect(printed).toContain("the DNS step failed");
		expect(await applyRequest(printed, behindNat)).toEqual([expect.stringContaining("resolve")]);

		const after = await behindNat.types("althing doctor --ticket-file ticket");
		expect(after).toContain("reached directly");
		expect(after).not.toContain("Firewall request");
		await behindNat.types("althing federation join --ticket-file ticket");
	});

	it("opens the way to the proxy, and then through it, after a join has failed", async () => {
		await invite(behindProxy);
		await behindProxy.types("althing federation join --ticket-file ticket --wait 1", 1);
		const dropped = await behindProxy.types("althing doctor", 1);
		expect(dropped).toContain("the proxy cannot be reached");
		expect(await applyRequest(dropped, behindProxy)).toEqual(["Allow outbound connections"]);
		const refused = await behindProxy.types("althing doctor", 1);
		expect(await applyRequest(refused, behindProxy)).toEqual([expect.stringContaining("allow-list")]);

		const { reach } = JSON.parse(await behindProxy.types("althing doctor --json --ticket-file ticket"));
		expect(reach).toMatchObject({ connected: true, members: [{ outbound: "proxy" }], rules: [] });
	});

	it("says that the first member behind NAT needs no inbound port", async () => {
		await hub.types('althing federation approve --yes --wait 30 "Hospital N"');
		await nodes.get(behindNat)?.untilPrinted("charter version");
		const { checks, reach } = JSON.parse(await behindNat.types("althing doctor --json"));
		expect(reach).toMatchObject({
			members: [{ organization: "Hospital H", outbound: "direct", inbound: "failed" }],
			inbound: { needed: false, seenAs: OUTSIDE, failure: { obstacle: { code: "nat" } } },
			rules: [],
		});
		const detail = expect.stringContaining("No inbound port is needed");
		expect(checks).toContainEqual({ name: "inbound connections", state: "ok", detail });
	});

	it("connects two members of which neither accepted connections, with a port forward", async () => {
		const approve = 'althing federation approve --yes --wait 30 "Hospital P"';
		await Promise.all([hub.types(approve), behindNat.types(approve)]);
		await nodes.get(behindProxy)?.untilPrinted("charter version");

		const printed = await behindNat.types("althing doctor");
		expect(await applyRequest(printed, behindNat)).toEqual(["Allow inbound connections"]);
		const [, announce = ""] = /add (\S+) to network.announce/.exec(printed) ?? [];
		await behindNat.configure("network", { announce: [announce] });
		await startNode(behindNat);

		// The hub passes the new address on.
		await eventually(async () => {
			const { peers } = await (await behindProxy.client()).call("peer.list", {});
			expect(peers.flatMap(({ addresses }) => addresses).join()).toContain(announce);
		});
		const outbound = await behindProxy.types("althing doctor");
		expect(outbound).toMatch(new RegExp(`Destination: +${OUTSIDE}\n +Port: +4001/tcp`));
		expect(await applyRequest(outbound, behindProxy)).toEqual(["Allow outbound connections"]);

		expect(await testReach(behindProxy)).toMatchObject({ connected: true, rules: [] });
		expect(await testReach(behindNat)).toMatchObject({
			connected: true,
			members: [{ inbound: "direct" }, { inbound: "direct" }],
			inbound: { needed: true },
			rules: [],
		});
	});
});
