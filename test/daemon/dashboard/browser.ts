/** Chromium, with an eye on all that a page must never do. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import axe from "axe-core";
import { type Browser, type BrowserContext, chromium, type Page } from "playwright-core";

export const CHROMIUM = (process.env.PATH ?? "")
	.split(delimiter)
	.map((folder) => join(folder, "chromium"))
	.find(existsSync);

const LOOKS = {
	light: { colorScheme: "light", viewport: { width: 1280, height: 800 } },
	dark: { colorScheme: "dark", viewport: { width: 1280, height: 800 } },
	phone: { colorScheme: "light", viewport: { width: 390, height: 800 } },
} as const;
export type Look = keyof typeof LOOKS;

export function launchChromium(): Promise<Browser> {
	if (CHROMIUM === undefined) throw new Error("There is no `chromium` on PATH.");
	// Nothing but loopback resolves, for pages and for the browser's own services.
	const args = [
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
		"--no-proxy-server",
		"--disable-gpu",
	];
	return chromium.launch({ executablePath: CHROMIUM, args });
}

/** @param faults gets uncaught errors, errors on the console, breaches of the content policy, external requests */
export async function watchedContext(browser: Browser, faults: string[]): Promise<BrowserContext> {
	const context = await browser.newContext({ ...LOOKS.light, locale: "en-US", timezoneId: "UTC" });
	context.setDefaultTimeout(45_000);
	await context.addInitScript(() =>
		addEventListener("securitypolicyviolation", (event) => console.error(`CSP: ${event.violatedDirective}`)),
	);
	context.on("weberror", (thrown) => faults.push(`uncaught: ${thrown.error().stack}`));
	context.on("console", (message) => {
		// Chromium logs every refused or broken call; a page shows those itself.
		const isCall = /\/(rpc\/v1\/.*|events|session|token|sign-in|activity)$/.test(message.location().url);
		const isRefusal = isCall && /^Failed to load resource: (net::|.* status of 4)/.test(message.text());
		if (message.type() === "error" && !isRefusal)
			faults.push(`${message.text()} (${message.location().url})`);
	});
	context.on("request", (request) => {
		if (!/^(blob:)?http:\/\/127\.0\.0\.1:/.test(request.url())) faults.push(`external: ${request.url()}`);
	});
	return context;
}

/** Waits until the page has its data and is drawn. */
export async function settled(page: Page): Promise<void> {
	await page.locator("main:has(h1):not(:has([aria-busy=true]))").waitFor();
	await page.evaluate(() => new Promise(requestAnimationFrame));
}

/** @param address e.g. `#/jobs` */
export async function visit(page: Page, address: string): Promise<void> {
	await page.evaluate(async (hash) => {
		const before = location.hash;
		location.hash = hash;
		if (location.hash !== before)
			await new Promise((done) => addEventListener("hashchange", done, { once: true }));
	}, address);
	await settled(page);
}

export async function setLook(page: Page, look: Look): Promise<void> {
	await page.setViewportSize(LOOKS[look].viewport);
	await page.emulateMedia({ colorScheme: LOOKS[look].colorScheme });
	await settled(page);
}

/** Runs axe's rules for WCAG 2.2 A and AA, and its best practices, on the page as it is. */
export async function audit(page: Page) {
	if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
	return page.evaluate(async () => {
		const found = await (window as unknown as { axe: typeof axe }).axe.run({
			runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"],
			resultTypes: ["violations"],
			preload: false,
		});
		const violations = found.violations.flatMap(({ id, nodes }) =>
			nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`),
		);
		if (document.documentElement.scrollWidth > innerWidth) violations.push("reflow: wider than the screen");
		return { violations, rulesPassed: found.passes.length, undecided: found.incomplete.map(({ id }) => id) };
	});
}

/** `expect(await violations(page)).toEqual([])` */
export async function violations(page: Page): Promise<string[]> {
	return (await audit(page)).violations;
}
