/** No address but that of the test's own server reaches a socket here: the others meet a dialer that cannot dial. */
import { createServer, type RequestListener } from "node:http";
import { connect, isIP } from "node:net";
import { expect, it, vi } from "vitest";
import { scopeOf } from "#node/integrations/outbound/addressGuard.ts";
import type { Outbound } from "#node/integrations/outbound/connection.ts";
import { sendHttp } from "#node/integrations/outbound/http.ts";
import { Connector, type Dialer } from "#node/outbound/connector.ts";
import { listen, TRUSTED, webhookReceiver } from "./alerts/receivers.ts";

const get = (
	url: string,
	allowPrivate: boolean,
	{ dialer, ...outbound }: Partial<Outbound> & { dialer?: Dialer },
) =>
	sendHttp(
		{ ...TRUSTED, allowPrivate },
		{ method: "GET", url },
		{
			directory: ".",
			connector: new Connector(dialer && { dialer }),
			signal: new AbortController().signal,
			...outbound,
		},
	);
const resolving = (...addresses: string[]) =>
	vi.fn(async () => addresses.map((address) => ({ address, family: isIP(address) })));

it.each([
	["public", "93.184.216.34 172.32.0.1 2606:2800::1 ::ffff:93.184.216.34 64:ff9b::5db8:d822"],
	["private", "127.9.9.9 10.0.0.1 172.31.0.1 192.168.0.1 100.64.0.1 ::1 0:0:0:0:0:0:0:1 FD00::1"],
	["private", "::ffff:127.0.0.1 ::ffff:a00:1 64:ff9b::10.0.0.1"],
	[
		"reserved",
		"0.0.0.0 0.1.2.3 224.0.0.1 255.255.255.255 192.0.0.192 :: ff02::1 fec0::1 fe80::1%eth0 0x7f.1",
	],
	["reserved", "169.254.169.254 ::ffff:a9fe:a9fe 64:ff9b::a9fe:a9fe fd00:ec2:0::254 100.100.100.200"],
	["reserved", "::127.0.0.1 ::7f00:1 ::ffff:0:7f00:1 2002:7f00:1:: 2001::1 64:ff9b:1::a00:1"],
])("takes for %s: %s", (scope, addresses) => {
	expect(addresses.split(" ").filter((address) => scopeOf(address) !== scope)).toEqual([]);
});

it.each([
	["https://2130706433", false, []],
	["https://0x7f.1", false, []],
	["https://[::ffff:10.0.0.1]", false, []],
	["https://mixed.test", false, ["93.184.216.34", "fd00::1"]],
	["https://link.test", true, ["169.254.1.1"]],
	["http://plain.test", true, ["93.184.216.34"]],
])("does not dial %s", async (url, allowPrivate, addresses) => {
	const dialer = { resolve: resolving(...addresses), dial: vi.fn<Dialer["dial"]>() };
	await expect(get(url, allowPrivate, { dialer })).rejects.toMatchObject({ code: "egress.address_refused" });
	expect(dialer.dial).not.toHaveBeenCalled();
});

it("dials the address that it checked, and holds the certificate to the name", async () => {
	const dial: Dialer["dial"] = (options) => {
		expect(options).toHaveProperty("lookup");
		return connect(options);
	};
	const dialer = { resolve: resolving("127.0.0.1"), dial };
	const port = await listen(createServer(({ headers }, response) => response.end(headers.host)));
	expect(`${(await get(`http://pinned.test:${port}`, true, { dialer })).body}`).toBe(`pinned.test:${port}`);
	expect(dialer.resolve).toHaveBeenCalledOnce();
	const { url } = (await webhookReceiver()).route;
	await expect(get(url.replace("127.0.0.1", "other.test"), true, { dialer })).rejects.toThrow("ALTNAME");
});

it.each<[string, number, RequestListener]>([
	["egress.timeout", 50, (_, response) => response.write("and never more")],
	["egress.bad_answer", 15_000, (_, response) => response.end(Buffer.alloc(5 * 2 ** 20))],
	["egress.unreachable", 15_000, ({ socket }) => socket.resetAndDestroy()],
])("ends with %s", async (code, timeoutMs, answer) => {
	const url = `http://127.0.0.1:${await listen(createServer(answer))}`;
	await expect(get(url, true, { timeoutMs })).rejects.toMatchObject({ code });
});
