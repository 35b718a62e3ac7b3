import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { freePort } from "#node/network/freePort.ts";

async function listen(port: number) {
	const server = createServer().listen(port, "127.0.0.1");
	onTestFinished(() => void server.close());
	await once(server, "listening");
	return (server.address() as AddressInfo).port;
}

it("gives a port once, even before anybody listens on it", async () => {
	const port = await freePort();
	await expect(freePort(() => port)).rejects.toThrow("no free port");
	expect(await listen(port)).toBe(port);
});

it("gives no port that another program listens on", async () => {
	const port = await listen(0);
	await expect(freePort(() => port)).rejects.toThrow("no free port");
});
