import { expect, it } from "vitest";
import { explainHiddenPath, listHiddenFolders } from "#node/lifecycle/hiddenPaths.ts";

const PRIVATE = "systemd-private-5f0c-althing.service-Qx1a";
const MOUNTS = `
410 380 254:0 / / ro,relatime shared:1 - ext4 /dev/vda rw
411 410 0:52 /systemd/inaccessible/dir /home ro,nosuid,nodev,noexec master:5 - tmpfs tmpfs rw
412 410 254:0 /tmp/${PRIVATE}/tmp /tmp rw,relatime master:1 - ext4 /dev/vda rw
413 410 0:60 /${PRIVATE}/tmp /var/tmp rw master:7 - xfs /dev/vdb rw
414 410 0:61 / /srv rw - xfs /dev/vdc rw
`;

it("finds the folders that systemd covers, and no ordinary mount", () => {
	expect(listHiddenFolders(MOUNTS)).toEqual(["/home", "/tmp", "/var/tmp"]);
	expect(listHiddenFolders("")).toEqual([]);
});

it("names the hidden folder, and quotes the path in its remedy", () => {
	const advice = explainHiddenPath("/home/no one/ward $1.csv", ["/tmp", "/home"]);
	expect(advice).toContain("unit hides /home from it");
	expect(advice).toContain("'/home/no one/ward $1.csv' '/srv/althing/ward $1.csv'");
});

it("says nothing of other folders, or of a file that the node can see", () => {
	expect(explainHiddenPath("/homework/ward.csv", ["/home"])).toBeUndefined();
	expect(explainHiddenPath(import.meta.filename, [import.meta.dirname])).toBeUndefined();
});
