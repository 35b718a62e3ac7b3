/** `althing dashboard`: creates a single-use sign-in link and opens it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { homedir, hostname } from "node:os";
import { dirname, join } from "node:path";
import { type Command, Option } from "commander";
import type { Role } from "../../api/common.ts";
import { roles } from "../../api/roles.ts";
import type { Bind } from "../common/session.ts";

const OPENERS: Partial<Record<NodeJS.Platform, string>> = { darwin: "open" };

export function registerDashboard(program: Command, bind: Bind): void {
	bind<{ role?: Role; open?: boolean }>(
		program
			.command("dashboard")
			.description("open the dashboard in a browser with a single-use link")
			.addOption(
				new Option("--role <role>", "sign in with a less privileged role (admin only)").choices(roles),
			)
			.option(
				"--open",
				"open the link in a browser, which BROWSER can select (the default in a desktop terminal)",
			)
			.option("--no-open", "print the link without launching a browser"),
		async ({ client, out, url: origin }, _, { role, open = isAtDesktop() }) => {
			const link = await (await client()).call("dashboard.link", { role, origin });
			out.result(link, ({ url }) => url);
			out.note(`This link signs in as ${link.role}. It works once, within five minutes.`);
			if (open) {
				await openBrowser(link.url).catch(() =>
					out.note("Could not launch a browser. Open the link manually."),
				);
			} else if (origin === undefined) {
				const { port } = new URL(link.url);
				out.note(`From another machine, first run: ssh -N -L ${port}:127.0.0.1:${port} ${hostname()}`);
			}
		},
	);
}

function isAtDesktop(): boolean {
	const { DISPLAY, WAYLAND_DISPLAY, SSH_CONNECTION, SUDO_USER } = process.env;
	const hasScreen = process.platform in OPENERS || Boolean(DISPLAY || WAYLAND_DISPLAY);
	// Under sudo, the browser would run as root.
	return process.stdout.isTTY && hasScreen && (SSH_CONNECTION ?? SUDO_USER) === undefined;
}

/**
 * Opens the link through a private redirect file, because every user of a machine can read process arguments.
 */
async function openBrowser(url: string): Promise<void> {
	const path = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "althing", "dashboard.html");
	const escaped = url.replaceAll(/[&"<>]/g, (character) => `&#${character.charCodeAt(0)};`);
	const page = `<!doctype html><title>Althing</title><meta http-equiv="refresh" content="0;url=${escaped}">\n`;
	await mkdir(dirname(path), { recursive: true, mode: 0o700 });
	await rm(path, { force: true });
	await writeFile(path, page, { mode: 0o600, flag: "wx" });
	const opener = process.env.BROWSER || (OPENERS[process.platform] ?? "xdg-open");
	const browser = spawn(opener, [path], { stdio: "ignore", detached: true });
	await once(browser, "spawn");
	browser.unref();
}
