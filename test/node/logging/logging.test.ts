import { stripVTControlCharacters } from "node:util";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { createLogger, type LogLevel } from "#node/logging/logger.ts";
import { readable } from "#node/logging/readable.ts";
import { isSecretName, redact } from "#node/logging/redaction.ts";
import { sampleSize } from "../../sampleSize.ts";

function capture(level: LogLevel = "trace") {
	const written: string[] = [];
	const log = createLogger({ level, stream: { write: (line: string) => written.push(line) } });
	return { log, text: () => written.join(""), lines: () => written.map((line) => JSON.parse(line)) };
}

describe("logger", () => {
	test("writes one JSON object per line with level, time, component", () => {
		const { log, lines } = capture();
		log.child({ component: "network" }).info({ peers: 3 }, "connected");
		expect(lines()).toEqual([
			{
				level: "info",
				time: expect.stringMatching(/^\d{4}-.*Z$/),
				component: "network",
				peers: 3,
				msg: "connected",
			},
		]);
	});

	test("keeps quiet below its level", () => {
		const { log, text } = capture("warn");
		log.info("no");
		log.warn("yes");
		expect(text()).not.toContain("no");
		expect(text()).toContain("yes");
	});

	test("describes errors with code, facts and cause", () => {
		const { log, lines } = capture();
		log.error(
			{ err: new AlthingError("store.corrupt", "bad", { sequence: 3 }, { cause: new TypeError("inner") }) },
			"x",
		);
		expect(lines()[0].err).toMatchObject({
			code: "store.corrupt",
			message: "bad",
			facts: { sequence: 3 },
			cause: { type: "TypeError", message: "inner" },
		});
	});
});

test("on a terminal a line reads as a sentence, with its facts behind it", () => {
	const { log, text } = capture();
	log.child({ component: "network" }).warn({ missingPeers: 2, addresses: [] }, "members are away");
	log.error({ err: new AlthingError("store.corrupt", "the journal is cut\u001b[2J") }, "could not start");
	const shown = text().trim().split("\n").map(readable).map(stripVTControlCharacters);
	expect(shown[0]).toMatch(
		/^\d\d:\d\d:\d\d warning: members are away \(component network, missing peers 2\)\n$/,
	);
	expect(shown[1]).toMatch(/^\S+ error: could not start: the journal is cut\?\[2J\n$/);
});

describe("redaction", () => {
	const names = [
		...["passphrase", "password", "secret", "identitySeed", "seed", "token", "adminToken", "key", "storeKey"],
		...["private_key", "authorization", "Cookie", "API-KEY", "shares", "selfMask"],
	];

	test.each(names)(
		"%s never reaches the log, at any depth, in bindings, messages' fields or errors",
		(name) => {
			const { log, text } = capture();
			const holder = { [name]: "hunter2" };
			log.info(holder, "flat");
			log.info({ a: { b: [{ c: holder }] } }, "deep");
			log.child(holder).info("bound");
			log.error({ err: new AlthingError("a.b", "m", holder) }, "error");
			log.error(new AlthingError("a.b", "m", holder));
			log.error({
				err: new Error("m", { cause: Object.assign(new AlthingError("c.d", "n", { inner: holder })) }),
			});
			expect(text()).not.toContain("hunter2");
			expect(text()).toContain("[redacted]");
		},
	);

	test.each([
		"publicKey",
		"keystore",
		"tokenId",
		"keyBytes",
		"monkey",
		"reseeded",
		"message",
		"passphraseFile",
	])("%s is no secret", (name) => {
		expect(isSecretName(name)).toBe(false);
	});

	test("byte strings are reduced to their length, cycles are cut, bigints are text", () => {
		const cyclic: Record<string, unknown> = {
			bytes: new Uint8Array(32),
			big: 5n,
			list: [new Float32Array(2)],
		};
		cyclic.self = cyclic;
		const { log, text } = capture();
		log.info(cyclic, "x");
		expect(text()).toContain('"bytes":"[32 bytes]"');
		expect(text()).toContain('"list":["[8 bytes]"]');
		expect(text()).toContain('"big":"5"');
	});

	test("no string under a secret name survives, whatever surrounds it", async () => {
		await fc.assert(
			fc.property(fc.object({ maxDepth: 4 }), fc.constantFrom(...names), (fields, name) => {
				const redacted = redact({ ...fields, nested: { list: [{ [name]: "hunter2-marker" }] } });
				expect(JSON.stringify(redacted)).not.toContain("hunter2-marker");
			}),
			{ numRuns: sampleSize(100) },
		);
	});
});

test("logs a flag about a secret, but nothing else under its name", () => {
	expect(redact({ hasShare: true, share: true, hasKey: "abc" })).toEqual({
		hasShare: true,
		share: "[redacted]",
		hasKey: "[redacted]",
	});
});
