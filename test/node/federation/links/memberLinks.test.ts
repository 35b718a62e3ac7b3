import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { type LinkReport, REPORT_LIFETIME_MS } from "#node/federation/links/linkReports.ts";
import { MAX_MEMBERS } from "#protocols/federation/charter/rules.ts";
import { peerOf } from "../../network/fixtures.ts";
import { Mesh } from "./mesh.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const everywhere = (mesh: Mesh, names = "abc") => [...names].map((name) => mesh.named(name));
const thrice = (named: string[]) => [named, named, named];

describe("a broken link", () => {
	it("is relayed within seconds, named by every member, and direct again after its repair", async () => {
		const mesh = new Mesh("abc");
		await mesh.pass(600);
		expect([mesh.sent, mesh.asked]).toEqual([[], []]);

		mesh.cut("ab");
		await mesh.pass(7);
		expect(mesh.path("ab")).toBe("c");
		expect(everywhere(mesh)).toEqual(thrice(["ab via c"]));
		await mesh.pass(3_600);
		expect(everywhere(mesh)).toEqual(thrice(["ab via c"]));
		expect(mesh.asked).toEqual(["c"]);
		expect(mesh.nodes.get("c")?.broken()).toMatchObject([
			{
				code: "link_broken",
				reportedBy: [peerOf("a"), peerOf("b")].sort(),
				message: "a and b have no direct link, so c relays their encrypted traffic.",
			},
		]);

		expect(mesh.nodes.get("a")?.broken()[0]?.message).toBe(mesh.nodes.get("c")?.broken()[0]?.message);

		mesh.repair("ab");
		await mesh.pass(65);
		expect(mesh.path("ab")).toBe("direct");
		expect(everywhere(mesh)).toEqual(thrice([]));
		mesh.sent.length = 0;
		await mesh.pass(600);
		expect(mesh.sent).toEqual([]);
	});

	it("is relayed if it was broken before the nodes started", async () => {
		const mesh = new Mesh("abc", { broken: ["ab"] });
		await mesh.pass(7);
		expect(mesh.path("ab")).toBe("c");
	});

	it("is not relayed if redialing restores it at once", async () => {
		const mesh = new Mesh("abc");
		for (let turn = 0; turn < 5; turn += 1) {
			mesh.drop("ab");
			await mesh.pass(11 * 60);
		}
		expect([mesh.path("ab"), mesh.asked]).toEqual(["direct", []]);
	});

	it("that flaps stays on its detour, so that it breaks at most ten times in an hour", async () => {
		const mesh = new Mesh("abc");
		let breaks = 0;
		for (let turn = 0; turn < 720; turn += 1) {
			breaks += Number(mesh.path("ab") === "direct");
			mesh.cut("ab");
			await mesh.pass(1);
			mesh.repair("ab");
			await mesh.pass(4);
		}
		expect(breaks).toBeLessThanOrEqual(10);
		await mesh.pass(16 * 60);
		expect(mesh.path("ab")).toBe("direct");
	});

	it("moves to another member when its carrier drops the circuit, refuses or goes down", async () => {
		const mesh = new Mesh("abcde", { broken: ["ab"] });
		await mesh.pass(10);
		const first = mesh.path("ab");
		mesh.drop("ab");
		await mesh.pass(10);
		const second = mesh.path("ab");
		expect(second).not.toBe(first);

		mesh.refusing.add(first);
		mesh.cut(...[..."abcde"].map((name) => name + second));
		await mesh.pass(10);
		expect([first, second, mesh.path("ab")].sort()).toEqual(["c", "d", "e"]);
	});

	it("that nobody relays is named by every member", async () => {
		const mesh = new Mesh("abc");
		mesh.refusing.add("c");
		mesh.cut("ab");
		await mesh.pass(61);
		expect(everywhere(mesh)).toEqual(thrice(["ab"]));
		mesh.refusing.clear();
		await mesh.pass(65);
		expect(everywhere(mesh)).toEqual(thrice(["ab via c"]));
	});

	it("leaves any members connected that have a path, and all of them name exactly the broken pairs", async () => {
		const pairs = [..."abcde"].flatMap((one, at) => [..."abcde".slice(at + 1)].map((other) => one + other));
		const isConnected = (broken: string[]): boolean => {
			const reached = new Set("a");
			for (const name of reached)
				for (const pair of pairs)
					if (pair.includes(name) && !broken.includes(pair)) reached.add(pair[0]!).add(pair[1]!);
			return reached.size === 5;
		};
		await fc.assert(
			fc.property(fc.subarray(pairs, { maxLength: 6, minLength: 3 }).filter(isConnected), async (broken) => {
				const mesh = new Mesh("abcde");
				mesh.cut(...broken);
				await mesh.pass(60);
				expect(pairs.filter((pair) => mesh.path(pair) === "down")).toEqual([]);
				for (const named of everywhere(mesh, "abcde"))
					expect(named.map((text) => text.slice(0, 2))).toEqual(broken);
				vi.clearAllTimers();
			}),
			{ numRuns: 25 },
		);
	});
});

describe("a member that is down", () => {
	it("is in no pair, and nobody is asked to relay to it once that is known", async () => {
		const mesh = new Mesh("abc");
		mesh.cut("ab");
		// The third member notices much later.
		mesh.refusing.add("c");
		for (let second = 0; second < 120; second += 1) {
			if (second === 40) mesh.cut("bc");
			await mesh.pass(1);
			expect(everywhere(mesh, second < 40 ? "ab" : "abc").flat()).toEqual([]);
		}
		mesh.asked.length = 0;
		await mesh.pass(600);
		expect(mesh.asked).toEqual([]);
	});

	it("is in no pair while it starts again and reaches one member before the other", async () => {
		const mesh = new Mesh("abc");
		mesh.refusing.add("c");
		mesh.cut("ab", "bc");
		await mesh.pass(600);
		mesh.repair("bc");
		for (let second = 0; second < 9; second += 1) {
			await mesh.pass(1);
			expect(everywhere(mesh)).toEqual(thrice([]));
		}
		await mesh.pass(15);
		expect(everywhere(mesh)).toEqual(thrice(["ab"]));
	});

	it("is in a pair if another member conceals that it is down, and the message names that member", async () => {
		const mesh = new Mesh("abc");
		mesh.nodes.get("c")?.stop();
		mesh.cut("ab", "bc");
		await mesh.pass(61);
		expect(mesh.nodes.get("a")?.broken()[0]?.message).toBe(
			"a and b have no link to each other, and no member relays between them. According to c, b is running.",
		);
	});

	it("is not taken for a flapping link, however often it restarts", async () => {
		const mesh = new Mesh("abc");
		for (let turn = 0; turn < 6; turn += 1) {
			mesh.cut("ab", "bc");
			await mesh.pass(2);
			mesh.repair("ab", "bc");
			await mesh.pass(10);
			expect([mesh.path("ab"), mesh.path("bc")]).toEqual(["direct", "direct"]);
		}
	});
});

describe("a report", () => {
	const claim = (mesh: Mesh, report: Partial<LinkReport>) =>
		mesh.deliver("a", "c", encodeCanonical({ missing: [], relayed: [], ...report }));
	const relayed = (peer: string, via: string) => ({ peer: peerOf(peer), via: peerOf(via) });

	it("names only its sender's links to third members, is attributed, and expires", async () => {
		const mesh = new Mesh("abcd");
		const ignored = [
			relayed("c", "b"),
			relayed("a", "b"),
			relayed("z", "b"),
			relayed("d", "z"),
			relayed("d", "d"),
		];
		claim(mesh, { missing: [..."abcdz"].map(peerOf), relayed: [...ignored, relayed("b", "d")] });
		expect(
			mesh.nodes
				.get("c")
				?.broken()
				.map(({ message }) => message),
		).toEqual(["a and b have no direct link, according to a, so d relays their encrypted traffic."]);
		await mesh.pass(REPORT_LIFETIME_MS / 1000);
		expect([mesh.named("c"), mesh.faults]).toEqual([[], []]);
	});

	it("is a fault if it is malformed or too long", () => {
		const mesh = new Mesh("abc");
		claim(mesh, {
			missing: Array(MAX_MEMBERS).fill(peerOf("b")),
			relayed: Array(MAX_MEMBERS).fill(relayed("b", "c")),
		});
		expect(mesh.faults).toEqual([]);
		claim(mesh, { missing: Array(MAX_MEMBERS + 1).fill(peerOf("b")) });
		claim(mesh, { missing: ["nobody"] });
		mesh.deliver("a", "c", Uint8Array.of(0xff));
		expect(mesh.faults).toEqual(Array(3).fill("a federation.malformed"));
	});
});
