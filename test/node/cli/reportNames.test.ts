/** Under sudo, root writes a report into the user's folder, with a name that the less trusted node has chosen. */
import { expect, it, vi } from "vitest";
import { checkReportName } from "#node/cli/common/outputFiles.ts";
import { writeReport } from "#node/cli/jobs/reportFile.ts";

it.each([".bash_aliases", "conftest.py", ".mcp.json", "/absent/a.html"])(
	"does not write a report that the node has named %s",
	async (name) => {
		const writing = writeReport({ name, base64: "" } as never, "html", {}, { note: vi.fn() });
		await expect(writing).rejects.toMatchObject({ code: "rpc.unexpected_answer" });
	},
);

it("accepts a plain name with the format's extension", () => {
	expect(checkReportName("ward-1.2.oscal.json", ["html", "oscal.json"])).toBe("ward-1.2.oscal.json");
});
