"""Column labels in several languages, and the normalization under which labels and names are compared.

Each list of labels is in this order: English, German, French, Spanish and its neighbors, Portuguese,
Italian, Dutch, Russian, Chinese, Japanese, Korean.
"""
# ruff: noqa: RUF001  (Cyrillic letters are intended)

from __future__ import annotations

import re
import unicodedata
from collections.abc import Mapping

# Identifiers, in order of preference for the name of a student's directory.
IDS: Mapping[str, str] = {
    "login": "sis login id|login id|login|login name|username|user name|user|userid|user id|netid|"
    "student|account|benutzername|anmeldename|nutzername|benutzerkennung|kennung|sis-anmelde-id|"
    "identifiant|nom d'utilisateur|identifiant de connexion|usuario|nombre de usuario|"
    "nome de usuário|nome de utilizador|identificação de usuário|utilizador|nome utente|utente|"
    "gebruikersnaam|inlognaam|логин|имя пользователя|用户名|用戶名|使用者名稱|账号|帳號|登录名|"
    "ユーザ名|ユーザー名|ユーザID|ユーザーID|ログインID|아이디|"
    "사용자 이름|사용자명|사용자 아이디|사용자 ID|로그인 ID",
    "email": "email|email address|mail|e-mail-adresse|mailadresse|adresse de courriel|courriel|"
    "adresse e-mail|adresse mail|adresse électronique|correo|correo electrónico|dirección de correo|"
    "dirección de correo electrónico|adreça electrònica|enderezo de correo|helbide elektronikoa|"
    "endereço de e-mail|correio eletrônico|indirizzo email|posta elettronica|e-mailadres|"
    "адрес электронной почты|электронная почта|эл. почта|почта|邮箱|电子邮件|电子邮箱|电子邮件地址|"
    "Email地址|電子郵件|電子郵件信箱|メールアドレス|メール|電子メール|Eメール|이메일|이메일 주소|전자우편",
    "sid": "sid|sis user id|student id|student number|student no|id number|orgdefinedid|"
    "matriculation number|matriculation no|matric number|registration number|enrollment number|"
    "roll number|roll no|matrikelnummer|matrikelnr.|matrikel|id-nummer|sis-benutzer-id|"
    "numéro d'identification|numéro étudiant|numéro d'étudiant|n° étudiant|matricule|número de id|"
    "número de estudiante|número de matrícula|número d'identificació|matrícula|"
    "número de identificação|número de aluno|número de estudante|matricola|numero di matricola|"
    "codice identificativo|studentnummer|studentennummer|индивидуальный номер|"
    "номер студенческого билета|номер студенческого|номер зачётной книжки|номер зачётки|学号|學號|"
    "学籍番号|学生番号|IDナンバー|ID番号|학번",
    "number": "id|canvas user id",  # Canvas
    "github": "github username|github|github login|github handle|github account",
    "participant": "identifier|identifikator|identifiant du participant|identificador|"
    "identifikatzailea|identificatore|identificativo|identificatie|идентификатор|标识符|識別碼|"
    "識別子|식별자",  # Moodle
}
# A "full" column beside a "first" or a "last" column holds the other part of the name.
NAMES: Mapping[str, str] = {
    "full": "name|full name|student name|vollständiger name|teilnehmer|studierende|nom|nom complet|"
    "nom et prénom|nom prénom|étudiant|nombre completo|nombre y apellidos|apellidos y nombre|"
    "estudiante|alumno|izen osoa|nome completo|aluno|estudante|nominativo|nome e cognome|"
    "cognome e nome|studente|naam|volledige naam|cursist|фио|полное имя|фамилия имя|"
    "фамилия имя отчество|студент|姓名|全名|学生|學生|学生姓名|氏名|名前|フルネーム|学生氏名|受講生|"
    "성명|이름|전체 이름|학생",
    "first": "first name|given name|forename|preferred/first name|vorname|prénom|nombre|nombres|"
    "nome|primeiro nome|nome próprio|voornaam|roepnaam|имя|名|名字",
    "middle": "middle name|tussenvoegsel|voorvoegsel|отчество",
    "last": "last name|surname|family name|nachname|familienname|nom de famille|apellidos|apellido|"
    "apellido(s)|primer apellido|cognoms|sobrenome|apelido|último nome|cognome|achternaam|фамилия|"
    "姓|姓氏|苗字|성",
    "second last": "segundo apellido",
}
_DETAILS: Mapping[str, str] = {
    "group": "group|groups|group name|team|team name|gruppe|gruppen|groupe|groupes|équipe|grupo|"
    "grupos|equipo|grup|taldea|equipe|gruppo|gruppi|groep|groepen|группа|группы|команда|小组|小組|分组|群組|"
    "グループ|チーム|그룹|모둠|팀",
    "status": "status|statut|estado|estat|egoera|stato|статус|состояние|状态|狀態|ステータス|状態|상태",
    "lateness": "lateness (H:M:S)|lateness",  # Gradescope
    "maximum": "maximum grade|max points|bestwertung|maximale bewertung|note maximale|"
    "calificación máxima|qualificació màxima|nota máxima|voto massimo|valutazione massima|"
    "maximumcijfer|максимальная оценка|最高分|最高成绩|最大評点|최고 성적|최대 성적",
}
# These labels do not help to find the header, because a title may be `Section: A`.
_SECONDARY: Mapping[str, str] = {
    "section": "section|sections|section name|abschnitt|sektion|sección|secció|seção|secção|turma|"
    "sezione|sectie|раздел|секция|班级|班別|セクション|섹션|분반",
    "due": "due date|fälligkeitsdatum|abgabetermin|date limite|date de remise|fecha de entrega|"
    "data de venciment|data límite|entregatze-data|data limite para submeter trabalhos|"
    "data de entrega|termine consegne|uiterste inleverdatum|последний срок сдачи|到期日期|截止时间|"
    "終了日時|마감 일시",
    "changeable": "grade can be changed|bewertung kann geändert werden|la note peut être modifiée|"
    "la calificación puede ser cambiada|es pot canviar la qualificació|"
    "a cualificación pode seren cambiada|kalifikazioa alda daiteke|a nota pode ser alterada|"
    "la valutazione può essere cambiata|het cijfer kan gewijzigd worden|оценка может быть изменена|"
    "a cualificación pode ser cambiada|允许更改成绩|評点変更可",
}


def normalize_id(text: str) -> str:
    """Normalize a login or other identifier for comparison, with Unicode NFKC and case folding."""
    return unicodedata.normalize("NFKC", text).casefold()


def normalize_name(text: str) -> str:
    """Normalize a name: keep only its letters and digits."""
    return "".join(c for c in normalize_id(text) if c.isalnum() or unicodedata.combining(c))


def unaccented_name(text: str) -> str:
    """Normalize a name, and also remove its accents."""
    decomposed = unicodedata.normalize("NFKD", text)
    return normalize_name("".join(char for char in decomposed if not unicodedata.combining(char)))


def _labels(words: str) -> frozenset[str]:
    return frozenset(map(unaccented_name, words.split("|")))


_KINDS = {
    label: kind for kind, words in {**NAMES, **IDS, **_DETAILS}.items() for label in _labels(words)
}
SECONDARY = {label: kind for kind, words in _SECONDARY.items() for label in _labels(words)}
# The grade column of a worksheet for a single assignment.
GRADE = _labels(
    "grade|bewertung|note|calificación|qualificació|cualificación|kalifikazioa|nota|avaliação|"
    "valutazione|voto|cijfer|beoordeling|оценка|成绩|成績|評点|성적"
)
# Moodle's column with the permitted grades, which replaces the maximum.
SCALE = _labels("scale|skala|barème|escala|eskala|scala|schaal|шкала|量表|評価尺度|척도")
NO = _labels("no|nein|non|ez|não|nee|нет|否|아니오")
# The row with each column's maximum, in Canvas and Google Classroom.
POINTS_POSSIBLE = _labels(
    "points possible|points|mögliche punkte|punkte|points possibles|puntos posibles|puntos|"
    "pontos possíveis|pontos|punti possibili|punti|mogelijke punten|punten|возможные баллы|баллы|"
    "满分|可能的分数|配点|点数|배점|가능한 점수"
)
# Moodle's replacement for a name when grading is anonymous.
PARTICIPANT = _labels(
    "participant|teilnehmer/in|participante|partecipante|deelnemer|участник|参与者|參與者|参加者|"
    "参与人|partaidea|참가자|참여자"
)
# The words that Moodle adds to the status of a late submission.
LATE = re.compile(
    r"\blate\b|spät|retard|\btarde\b|retras|después|atras|ritardo|\blaat\b|опозда|назад|"
    r"迟|遲|晚|过期|逾期|之后|之後|遅|늦|지각",
    re.IGNORECASE,
)


def kind_of(label: str) -> str | None:
    """Return what a roster column with this label holds, such as "email", or None if unknown.

    A remark or a translation may follow the label, as in `Email (university)` or `氏名 / Name`.
    """
    if kind := _KINDS.get(unaccented_name(label)):
        return kind
    if re.search(r"\d", label):  # an assignment, such as Canvas's `Login (4711)`
        return None
    return _KINDS.get(unaccented_name(re.split(r"[(（/\n]", label, maxsplit=1)[0]))
