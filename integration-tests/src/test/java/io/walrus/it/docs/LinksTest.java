package io.walrus.it.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that relative links in Markdown files point to existing files and headings. */
class LinksTest {

    private static final Path ROOT =
            Path.of(System.getProperty("walrus.root", "..")).toAbsolutePath().normalize();

    /** Build output, a node's default data directory, and texts that other projects wrote. */
    private static final Set<String> SKIPPED = Set.of(".git", "target", "data", "licenses");

    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern RELATIVE_LINK = Pattern.compile("\\]\\((?![a-z]+:)([^)\\s]+)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.+)$");

    private final Map<Path, Set<String>> anchorsByPage = new HashMap<>();

    @Test
    void everyRelativeLinkResolves() throws IOException {
        assertLinksResolve(ROOT, "node/docs");
    }

    @Test
    void everyRelativeLinkInTheArchiveResolves(@TempDir Path dir) throws Exception {
        String name = "walrus-" + System.getProperty("walrus.version");
        Path archive = ROOT.resolve("node/target/" + name + ".tar.gz");
        assertThat(archive).as("run mvn verify, which builds the archive first").exists();
        Process tar =
                new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", dir.toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(tar.getInputStream().readAllBytes(), UTF_8);
        assertThat(tar.waitFor()).as(output).isZero();

        assertLinksResolve(dir.resolve(name), "docs");
    }

    private void assertLinksResolve(Path root, String manual) throws IOException {
        List<Path> pages = pages(root);
        assertThat(pages)
                .contains(root.resolve("README.md"), root.resolve(manual).resolve("concepts.md"));

        var broken = new ArrayList<String>();
        for (Path page : pages) {
            brokenLinks(page).forEach(link -> broken.add(root.relativize(page) + ": " + link));
        }
        assertThat(broken).as("links to a missing file or heading").isEmpty();
    }

    @Test
    void reportsMissingFilesAndHeadings(@TempDir Path dir) throws IOException {
        Files.writeString(dir.resolve("other.md"), "# A node's `log`\n## Limits\n## Limits\n");
        Path page =
                Files.writeString(
                        dir.resolve("page.md"),
                        """
                        # Top
                        [a](other.md) [b](other.md#a-nodes-log) [c](other.md#limits-1) [d](#top)
                        [e](https://example.com/missing) [f](missing.md) [g](other.md#top)
                        ```sh
                        # comment [h](ignored.md)
                        ```
                        [i](#comment)
                        """);

        assertThat(brokenLinks(page)).containsExactly("missing.md", "other.md#top", "#comment");
    }

    private List<String> brokenLinks(Path page) throws IOException {
        var broken = new ArrayList<String>();
        var links = RELATIVE_LINK.matcher(prose(page));
        while (links.find()) {
            String[] parts = links.group(1).split("#", 2);
            Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
            if (!Files.exists(target)
                    || (parts.length == 2 && !anchors(target).contains(parts[1]))) {
                broken.add(links.group(1));
            }
        }
        return broken;
    }

    /**
     * Derives anchors from headings as GitHub does, including the suffix for a repeated heading.
     */
    private Set<String> anchors(Path page) throws IOException {
        Set<String> known = anchorsByPage.get(page);
        if (known != null) {
            return known;
        }
        var anchors = new HashSet<String>();
        var headings = HEADING.matcher(prose(page));
        while (headings.find()) {
            String slug =
                    headings.group(1)
                            .strip()
                            .toLowerCase(Locale.ROOT)
                            .replaceAll("[^\\p{L}\\p{N}_ -]", "")
                            .replace(' ', '-');
            String anchor = slug;
            for (int repeat = 1; !anchors.add(anchor); repeat++) {
                anchor = slug + "-" + repeat;
            }
        }
        anchorsByPage.put(page, anchors);
        return anchors;
    }

    private static String prose(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    private static List<Path> pages(Path root) throws IOException {
        var pages = new ArrayList<Path>();
        Files.walkFileTree(
                root,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(
                            Path dir, BasicFileAttributes ignored) {
                        return !dir.equals(root) && SKIPPED.contains(dir.getFileName().toString())
                                ? FileVisitResult.SKIP_SUBTREE
                                : FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes ignored) {
                        if (file.toString().endsWith(".md")) {
                            pages.add(file);
                        }
                        return FileVisitResult.CONTINUE;
                    }
                });
        return pages;
    }
}
