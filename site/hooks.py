"""Makes MkDocs show the pages as a Git host shows them, so that they need no syntax of their own.

The site has the layout of the repository, so relative links work in both. MkDocs' own parser reads nested lists
differently from CommonMark, so markdown-it renders the pages instead. Each warning fails the strict build.
"""

import html
import logging
import shutil
from pathlib import Path
from urllib.parse import unquote, urlsplit

import pygments
from markdown.extensions.toc import nest_toc_tokens
from markdown_it import MarkdownIt
from markdown_it.token import Token
from mdit_py_plugins.anchors import anchors_plugin
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.nav import Navigation
from mkdocs.structure.pages import Page
from mkdocs.structure.toc import get_toc
from mkdocs.utils import get_relative_url
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name
from pygments.util import ClassNotFound

ROOT = Path(__file__).resolve().parent.parent
OUTSIDE_DOCS = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md"]

log = logging.getLogger("mkdocs.hooks")


def highlight(code: str, language: str, _attributes: str) -> str:
    try:
        lexer = get_lexer_by_name(language)
    except ClassNotFound:
        return ""  # markdown-it then shows plain text
    spans = pygments.highlight(code, lexer, HtmlFormatter(nowrap=True))
    return f'<pre class="highlight"><code>{spans}</code></pre>'


parser = MarkdownIt("commonmark", {"highlight": highlight}).enable("table").use(anchors_plugin, max_level=6)


def on_files(files: Files, config: MkDocsConfig) -> Files:
    docs = [file for file in files if Path(file.abs_src_path).is_relative_to(ROOT / "docs")]
    paths = OUTSIDE_DOCS + [f"docs/{file.src_uri}" for file in docs]
    theme = [file for file in files if file not in docs]
    return Files(theme + [File(path, str(ROOT), config.site_dir, False) for path in paths])


def on_nav(nav: Navigation, config: MkDocsConfig, files: Files) -> None:
    listed = [page.file for page in nav.pages]
    for file in files.documentation_pages():
        if file not in listed:
            log.warning("%s: add this page to the navigation in site/mkdocs.yml", file.src_uri)


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Leaves nothing for MkDocs' own parser."""
    return ""


def on_page_content(content: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    tokens = parser.parse(Path(page.file.abs_src_path).read_text(encoding="utf-8"))
    headings = []
    for previous, token in zip(tokens, tokens[1:]):
        for child in token.children or []:
            if child.type in ("link_open", "image"):
                key = "src" if child.type == "image" else "href"
                child.attrSet(key, site_link(str(child.attrGet(key)), page, config, files))
        if previous.type == "heading_open":
            headings.append(heading(previous, token))
    page.toc = get_toc(nest_toc_tokens(headings))
    return parser.renderer.render(tokens, parser.options, {})


def heading(start: Token, text: Token) -> dict[str, object]:
    name = "".join(child.content for child in text.children or [])
    return {"level": int(start.tag[1]), "id": start.attrGet("id"), "name": html.escape(name)}


def site_link(link: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Translates a link of the repository. A source file is copied into the site as text, which browsers display."""
    parts = urlsplit(link)
    if parts.scheme or not parts.path:
        return link
    target = (Path(page.file.abs_src_path).parent / unquote(parts.path)).resolve()
    if not (target.is_file() and target.is_relative_to(ROOT)):
        log.warning("%s: the link %s names no file of the repository", page.file.src_uri, link)
        return link
    path = target.relative_to(ROOT).as_posix()
    file = files.get_file_from_path(path)
    if file is not None:
        return parts._replace(path=file.url_relative_to(page.file)).geturl()
    copy = Path(config.site_dir, f"{path}.txt")
    copy.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(target, copy)
    return get_relative_url(f"{path}.txt", page.url)
