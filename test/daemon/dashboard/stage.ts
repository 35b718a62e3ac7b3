/** What all cases of the browser test share: one federation, one Chromium, one tab. */
import type { Browser, Page } from "playwright-core";
import type { Role } from "#node/api/common.ts";
import { freePort } from "#node/network/freePort.ts";
import { type OpenIdProvider, startProvider } from "../../node/rpc/dashboard/openIdProvider.ts";
import type { Fleet } from "../fleet.ts";
import { launchChromium, setLook, settled, visit, watchedContext } from "./browser.ts";
import { completeJob, foundFederation } from "./federation.ts";

export class Stage {
	/** See {@link foundFederation}. The dashboard is that of node 0. */
	fleet!: Fleet;
	/** The OpenID provider of node 0. */
	provider!: OpenIdProvider;
	/** Id of `digits-baseline`, completed in three rounds. */
	completedJob!: string;
	/** A case that leaves one here has failed. */
	readonly faults: string[] = [];
	#browser: Browser | undefined;
	#page!: Page;

	async start(): Promise<void> {
		this.#browser = await launchChromium();
		this.#page = await (await watchedContext(this.#browser, this.faults)).newPage();
		const port = await freePort();
		this.provider = await startProvider(`http://127.0.0.1:${port}`);
		this.fleet = await foundFederation({ port, oidc: this.provider.settings });
		this.completedJob = await completeJob(this.fleet, { name: "digits-baseline", rounds: 3, epsilon: 4 });
	}

	/** The tab, newly signed in by a link, once the page at `address` has its data. */
	async open(role: Role, address = "#/"): Promise<Page> {
		const page = await this.follow((await this.fleet.node(0).call("dashboard.link", { role })).url);
		await visit(page, address);
		return page;
	}

	/** The tab, after loading a link. */
	async follow(url: string): Promise<Page> {
		const page = this.#page;
		await page.unrouteAll({ behavior: "ignoreErrors" });
		await Promise.all([page.waitForEvent("load"), page.goto(url, { waitUntil: "commit" })]);
		await setLook(page, "light");
		return page;
	}

	/** A tab that shares nothing with the other, for a case that changes its clock or network. The case closes it. */
	async openApart(url: string, prepare?: (page: Page) => Promise<unknown>): Promise<Page> {
		const page = await (await watchedContext(this.#browser!, this.faults)).newPage();
		await prepare?.(page);
		await page.goto(url);
		await settled(page);
		return page;
	}

	async end(): Promise<void> {
		await this.#browser?.close();
		await this.fleet?.end();
		await this.provider?.stop();
	}
}
