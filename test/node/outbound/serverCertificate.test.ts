import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { certificateChecks } from "#node/outbound/checks.ts";
import { openServerCertificate } from "#node/outbound/serverCertificate.ts";
import { certificateDirectory } from "./fixtures.ts";

const WSS = "/ip4/127.0.0.1/tcp/0/wss";

async function configured() {
	const { directory, install, files } = await certificateDirectory();
	const open = (announce: string[] = [], listen = [WSS]) =>
		openServerCertificate(directory, { announce, webSocket: { listen, tls: files } });
	return { open, install, key: join(directory, files.key) };
}

function setDate(now: string): void {
	vi.useFakeTimers({ toFake: ["Date"], now: new Date(now) });
	onTestFinished(() => void vi.useRealTimers());
}

it("refuses a secure listen address without a certificate, and a certificate without one", async () => {
	for (const settings of [
		{ webSocket: { listen: [WSS] } },
		{ listen: ["/ip4/127.0.0.1/tcp/0/tls/ws"], webSocket: { listen: [] } },
	])
		await expect(openServerCertificate(".", settings)).rejects.toThrow("needs a certificate");
	const plain = ["/ip4/127.0.0.1/tcp/0/ws"];
	expect(await openServerCertificate(".", { webSocket: { listen: plain } })).toBeUndefined();
	await expect((await configured()).open([], plain)).rejects.toThrow("no listen address uses it");
});

it("says what is wrong with the files", async () => {
	const { open, install, key } = await configured();
	await open(["/dns4/node.test/tcp/443/wss", "/ip4/127.0.0.1/tcp/443/tls/ws", "/dns4/other.test/tcp/4001"]);
	await expect(open(["/dns4/other.test/tcp/443/wss"])).rejects.toThrow("not valid for other.test");
	await install("first", "renewed");
	await expect(open()).rejects.toThrow("does not belong to the first certificate");
	await install("expired");
	await expect(open()).rejects.toThrow("expired at 2021-01-01");
	setDate("2019-12-31");
	await expect(open()).rejects.toThrow("not valid before 2020-01-01");
	await writeFile(key, "not a key");
	await expect(open()).rejects.toThrow("must contain a PEM private key");
	await chmod(key, 0o644);
	await expect(open()).rejects.toThrow("accessible to other users");
});

it.each([
	["2119-12-11T00:00:00Z", "ok"],
	["2119-12-11T00:00:01Z", "warning"],
	["2120-01-01T00:00:01Z", "failed"],
])("at %s, doctor's check is %s until a renewal", async (now, state) => {
	const { open, install } = await configured();
	const certificate = await open();
	setDate(now);
	expect(await certificateChecks(certificate)).toMatchObject([{ state }]);
	await install("renewed");
	expect(await certificateChecks(certificate)).toMatchObject([
		{ state: "ok", detail: expect.stringContaining("2125") },
	]);
});

it.each([
	[[], "/ip4/127.0.0.1/tcp/0/wss", "ok"],
	[[], "/ip4/127.0.0.2/tcp/0/wss", "warning"],
	[["/dns4/node.test/tcp/4001"], WSS, "warning"],
	[["/dns4/node.test/tcp/443/wss"], "/ip4/0.0.0.0/tcp/0/wss", "ok"],
])("with %j announced for %s, doctor's check is %s", async (announce, listen, state) => {
	const certificate = await (await configured()).open(announce, [listen]);
	expect(await certificateChecks(certificate)).toMatchObject([{ state }]);
});

it("keeps the certificate in use when a renewal is half done, and doctor warns", async () => {
	const { open, install } = await configured();
	const certificate = await open();
	await install("renewed", "first");
	const [check] = await certificateChecks(certificate);
	expect(check).toMatchObject({ state: "warning", detail: expect.stringContaining("does not belong") });
	expect(certificate?.leaf.subject).toBe("CN=first");
});
