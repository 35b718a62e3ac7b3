/** `althing relay`: runs a relay for members that accept no inbound connections. */
import type { Command } from "commander";
import { exitCodeOf } from "../../lifecycle/exitCodes.ts";
import type { RelayContact, RelayFlags } from "../../relay/run.ts";
import { parseInteger, repeated } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind } from "../common/session.ts";

export function registerRelay(program: Command, bind: Bind): void {
	bind<RelayFlags & { printAddress?: boolean }>(
		program
			.command("relay")
			.description("relay encrypted traffic between members that cannot accept inbound connections")
			.option("--federation <id>", "ID of the federation to serve; peers that do not know it are refused")
			.option(
				"--listen <address>",
				"address to accept connections on; repeatable (default: the ports in --announce, or /ip4/0.0.0.0/tcp/4001)",
				repeated,
			)
			.option(
				"--announce <address>",
				"address that members dial, such as /dns4/relay.example.org/tcp/443/wss; repeatable",
				repeated,
			)
			.option("--certificate <file>", "PEM file with the certificate chain for a /wss address")
			.option("--key <file>", "PEM file with the certificate's private key")
			.option(
				"--only <peer>",
				"accept only these peer IDs; nodes that want to join must be listed too; repeatable",
				repeated,
			)
			.option("--health-port <port>", "serve /healthz, /readyz and /metrics on this port", parseInteger)
			.option(
				"--health-host <address>",
				"IP address for --health-port, which has no authentication (default: 127.0.0.1)",
			)
			.option(
				"--print-address",
				"create the relay's key if necessary, print the address for members, and exit",
			)
			.addHelpText(
				"after",
				"\nExit codes: 0 stopped, 70 internal error, 74 storage error, 75 health port in use,\n77 key error, 78 invalid options or unavailable port.",
			),
		async ({ dataDirectory, out }, _, { printAddress, ...flags }) => {
			const { relayContact, runRelay } = await import("../../relay/run.ts");
			const text = ({ addresses }: RelayContact): string => addresses.join("\n");
			try {
				if (printAddress) {
					out.result(await relayContact(dataDirectory, flags), text);
					return exitCodes.ok;
				}
				const { contact, stopped } = await runRelay(dataDirectory, flags);
				out.line(contact, text);
				// A part abandoned at the shutdown deadline may still hold a handle, so exit explicitly.
				process.exit(await stopped);
			} catch (error) {
				out.error(error);
				return exitCodeOf(error);
			}
		},
	);
}
